# Errors of storage drivers that cannot create a volume.

- id: untrusted-account
  any: ["assumerolewithwebidentity"]
  advice: >-
    Check that the IAM role of the storage driver trusts its service account and the cluster's
    OIDC provider.
  pt-BR:
    advice: >-
      Verifique se a função do IAM do driver de armazenamento confia na conta de serviço dele e no
      provedor OIDC do cluster.
  matches:
    - "AccessDenied: Not authorized to perform sts:AssumeRoleWithWebIdentity"

- id: denied
  any:
    - "unauthorized"
    - "not authorized"
    - "accessdenied"
    - "permissiondenied"
    - "authorizationfailed"
    - "unauthenticated"
    - "*credential*"
  advice: Give the storage driver valid credentials with permission to create volumes.
  pt-BR:
    advice: Forneça ao driver de armazenamento credenciais válidas com permissão para criar volumes.
  matches:
    - "UnauthorizedOperation: You are not authorized to perform this operation"
    - "rpc error: code = PermissionDenied desc = api error AccessDenied"
    - 'Code="AuthorizationFailed"'
    - "rpc error: code = Unauthenticated desc = the token has expired"
    - "NoCredentialProviders: no valid providers in chain"

- id: access-mode
  any:
    - "access mode*"
    - "accessmode*"
    - "capabilities not supported"
    - "multi_node"
    - "only supports readwriteonce"
  advice: Recreate the claim with an access mode that the driver supports, usually ReadWriteOnce.
  pt-BR:
    advice: Recrie o PVC com um modo de acesso que o driver aceite, geralmente ReadWriteOnce.
  matches:
    - "unsupported access mode MULTI_NODE_MULTI_WRITER"
    - "Volume capabilities not supported. Only AccessModes[ReadWriteOnce] supported."
    - "NodePath only supports ReadWriteOnce and ReadWriteOncePod (1.22+) access modes"

- id: no-capacity
  any: ["*quota*", "resourceexhausted", "limitexceeded", "insufficient*", "not enough"]
  advice: Raise the quota or free space in the storage system, or recreate the claim with a smaller size.
  pt-BR:
    advice: Aumente a cota ou libere espaço no sistema de armazenamento, ou recrie o PVC com um tamanho menor.
  matches:
    - "rpc error: code = ResourceExhausted desc = QUOTA_EXCEEDED"
    - "api error VolumeLimitExceeded"
    - "api error InsufficientVolumeCapacity"
    - "not enough free space in the volume group"

- id: data-source
  any: ["datasource*", "data source*", "*snapshot*"]
  advice: Check that the data source of the claim exists and is ready to use.
  pt-BR:
    advice: Verifique se a origem de dados do PVC existe e está pronta para uso.
  matches:
    - "error getting handle for DataSource Type VolumeSnapshot by Name nightly"
    - "the data source of the claim is not bound"

- id: topology
  any: ["*topology*", "accessibility requirements"]
  advice: Check that the storage driver runs on a node in a zone that the storage class allows.
  pt-BR:
    advice: >-
      Verifique se o driver de armazenamento está em execução em um nó de uma zona permitida pela
      classe de armazenamento.
  matches:
    - "error generating accessibility requirements: no topology key found on CSINode node-1"
