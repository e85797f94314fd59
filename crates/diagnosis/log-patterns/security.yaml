# Certificates, credentials and rights.
# developers/recipes.md#add-a-log-pattern describes the keys.

- id: certificate-expired
  any:
    - "certificate has expired"
    - "certificateexpiredexception"
    - "certpathvalidatorexception: validity check failed"
    - "cert_has_expired"
    - "certificate expired"
    - "expired certificate"
    - "nottimevalid"
  cause: CertificateExpired
  reason: A certificate has expired.
  advice: Renew the certificate.
  adviser: certificate
  pt-BR:
    reason: Um certificado expirou.
    advice: Renove o certificado.
  matches:
    - "x509: certificate has expired or is not yet valid"
    - "java.security.cert.CertificateExpiredException: NotAfter: Wed Dec 31 00:00:00 UTC 2025"
    - "PKIX path validation failed: java.security.cert.CertPathValidatorException: validity check failed"
    - "Error: CERT_HAS_EXPIRED"
    - "invalid peer certificate: certificate expired"
    - "remote error: tls: expired certificate"
    - "The remote certificate is invalid because of errors in the certificate chain: NotTimeValid"

- id: certificate-expires
  any: ["certificate will expire", "certificate expires in", "certificate is about to expire"]
  cause: CertificateExpiring
  reason: A certificate expires soon.
  advice: Renew the certificate.
  pt-BR:
    reason: Um certificado expira em breve.
    advice: Renove o certificado.
  matches:
    - WARN the server certificate will expire in 3 days
    - WARN the client certificate expires in 72h
    - WARN the certificate is about to expire

- id: certificate-for-other-name
  any:
    - "x509: cannot validate certificate"
    - "x509: certificate is valid for"
    - "x509: certificate is not valid for"
    - "x509: certificate relies on legacy common name"
    - "certificate verify failed: hostname mismatch"
    - "certificate verify failed: ip address mismatch"
    - "err_tls_cert_altname_invalid"
    - "no subject alternative"
    - "no alternative certificate subject name"
    - "remotecertificatenamemismatch"
    - "notvalidforname"
  cause: CertificateUntrusted
  reason: The certificate of a server is not valid for the address that the container connects to.
  advice: >-
    Reissue the server's certificate for this address, or connect with a host name that the
    certificate covers.
  pt-BR:
    reason: >-
      O certificado de um servidor não é válido para o endereço ao qual o contêiner se conecta.
    advice: >-
      Emita o certificado do servidor para esse endereço ou conecte-se por um nome que ele contenha.
  matches:
    - "x509: cannot validate certificate for 10.0.1.7 because it doesn't contain any IP SANs"
    - "x509: certificate is valid for cart.shop.svc, not cart"
    - "x509: certificate is not valid for any names, but wanted to match cart"
    - "x509: certificate relies on legacy Common Name field, use SANs instead"
    - "certificate verify failed: Hostname mismatch, certificate is not valid for 'cart'. (_ssl.c:1006)"
    - "certificate verify failed: IP address mismatch, certificate is not valid for '10.0.1.7'. (_ssl.c:1006)"
    - "Error [ERR_TLS_CERT_ALTNAME_INVALID]: Hostname/IP does not match certificate's altnames"
    - "java.security.cert.CertificateException: No subject alternative DNS name matching cart found."
    - "curl: (60) SSL: no alternative certificate subject name matches target host name 'cart'"
    - "The remote certificate is invalid: RemoteCertificateNameMismatch"
    - "invalid peer certificate: NotValidForName"

- id: certificate-of-unknown-issuer
  any:
    - "x509: certificate signed by unknown authority"
    - "pkix path building failed"
    - "certificate verify failed"
    - "unable to get local issuer certificate"
    - "unable to verify the first certificate"
    - "self-signed certificate in certificate chain"
    - "self signed certificate in certificate chain"
    - "depth_zero_self_signed_cert"
    - "unable to find valid certification path"
    - "untrustedroot"
    - "unknownissuer"
    - "error setting certificate file"
    - "error setting certificate verify locations"
    - "failed to load system roots"
    - "trustanchors parameter must be non-empty"
  cause: CertificateUntrusted
  reason: It does not trust the issuer of the certificate of a server.
  advice: Add the issuer's CA certificate to the container's trust store.
  pt-BR:
    reason: Ele não confia no emissor do certificado de um servidor.
    advice: Adicione o certificado do emissor àqueles em que o contêiner confia.
  matches:
    - "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    - "javax.net.ssl.SSLHandshakeException: PKIX path building failed"
    - "[SSL: CERTIFICATE_VERIFY_FAILED] certificate verify failed: self-signed certificate (_ssl.c:1006)"
    - "curl: (60) SSL certificate problem: unable to get local issuer certificate"
    - "Error: unable to verify the first certificate"
    - "Error: self-signed certificate in certificate chain"
    - "Error: self signed certificate in certificate chain"
    - "code: 'DEPTH_ZERO_SELF_SIGNED_CERT'"
    - "SunCertPathBuilderException: unable to find valid certification path to requested target"
    - "The remote certificate is invalid because of errors in the certificate chain: UntrustedRoot"
    - "invalid peer certificate: UnknownIssuer"
    - "curl: (77) error setting certificate file: /etc/ssl/certs/ca-certificates.crt"
    - "curl: (77) error setting certificate verify locations:  CAfile: /etc/ssl/certs/ca-certificates.crt CApath: none"
    - "x509: failed to load system roots and no roots provided"
    - "java.security.InvalidAlgorithmParameterException: the trustAnchors parameter must be non-empty"

- id: api-request-forbidden
  any: ['forbidden: user "system:serviceaccount:', 'forbidden: user \"system:serviceaccount:']
  cause: APIAccessDenied
  adviser: rights
  matches:
    - 'pods is forbidden: User "system:serviceaccount:shop:web" cannot list resource "pods" in API group "" in the namespace "shop"'
    - 'err="pods is forbidden: User \"system:serviceaccount:shop:web\" cannot list resource \"pods\" in API group \"\" at the cluster scope"'

- id: cloud-role-distrusts
  any: ["assumerolewithwebidentity", "aadsts70021*"]
  advice: >-
    Check the cloud role of the service account, and that the role trusts this namespace and
    account.
  pt-BR:
    advice: >-
      Verifique a função de nuvem da conta de serviço e se ela confia neste namespace e nesta conta.
  matches:
    - An error occurred (AccessDenied) when calling the AssumeRoleWithWebIdentity operation
    - "AADSTS700213: No matching federated identity record found for presented assertion subject"

- id: aws-identity-missing
  any:
    - "nocredentialproviders"
    - "unable to locate credentials"
    - "credentialsprovidererror"
    - "missing credentials in config"
    - "unable to load credentials from any"
    - "unable to load aws credentials"
    - "missingcredentialserror"
    - "unable to get iam security credentials"
    - "credentials from the instance profile"
  adviser: awsIdentity
  advice: >-
    The application cannot find cloud credentials. Bind its service account to a cloud role, and
    check that the pod runs as this account.
  pt-BR:
    advice: >-
      Ele não encontra credenciais para a nuvem. Vincule sua conta de serviço a uma função de nuvem
      e verifique se o pod usa essa conta.
  matches:
    - "NoCredentialProviders: no valid providers in chain. Deprecated."
    - "botocore.exceptions.NoCredentialsError: Unable to locate credentials"
    - "CredentialsProviderError: Could not load credentials from any providers"
    - "CredentialsError: Missing credentials in config"
    - "SdkClientException: Unable to load credentials from any of the providers in the chain"
    - "SdkClientException: Unable to load AWS credentials from any provider in the chain"
    - "Aws::Errors::MissingCredentialsError: unable to sign request without credentials set"
    - "AmazonServiceException: Unable to get IAM security credentials from EC2 Instance Metadata Service."
    - "CredentialsException: Error retrieving credentials from the instance profile metadata service."

- id: azure-identity-missing
  any:
    - "defaultazurecredential"
    - "workloadidentitycredential"
    - "managedidentitycredential"
    - "azure_federated_token_file"
    - "no client id specified"
  unless: ["succeeded", "acquired a token"]
  adviser: azureIdentity
  advice: >-
    The application cannot find cloud credentials. Bind its service account to a cloud role, and
    check that the pod runs as this account.
  pt-BR:
    advice: >-
      Ele não encontra credenciais para a nuvem. Vincule sua conta de serviço a uma função de nuvem
      e verifique se o pod usa essa conta.
  matches:
    - "DefaultAzureCredential failed to retrieve a token from the included credentials."
    - "WorkloadIdentityCredential authentication unavailable. The workload options are not fully configured."
    - "ManagedIdentityCredential authentication failed: Identity not found"
    - "no token file specified. Check pod configuration or set AZURE_FEDERATED_TOKEN_FILE"
    - "no client ID specified. Check pod configuration or set ClientID in the options"

- id: google-identity-missing
  any:
    - "could not find default credentials"
    - "defaultcredentialserror"
    - "could not load the default credentials"
    - "application default credentials are not available"
  adviser: googleIdentity
  advice: >-
    The application cannot find cloud credentials. Bind its service account to a cloud role, and
    check that the pod runs as this account.
  pt-BR:
    advice: >-
      Ele não encontra credenciais para a nuvem. Vincule sua conta de serviço a uma função de nuvem
      e verifique se o pod usa essa conta.
  matches:
    - "google: could not find default credentials."
    - "google.auth.exceptions.DefaultCredentialsError: Your default credentials were not found."
    - "Error: Could not load the default credentials."
    - "java.io.IOException: The Application Default Credentials are not available."

- id: vault-not-initialized
  any:
    - "security barrier not initialized"
    - "seal configuration missing"
    - "initialized false sealed true"
  waits: true
  advice: >-
    Initialize Vault or OpenBao once with `vault operator init`, and keep the keys. Then unseal it.
  pt-BR:
    advice: >-
      Inicialize o Vault ou o OpenBao uma vez com `vault operator init` e guarde as chaves. Depois
      faça o unseal.
  matches:
    - "[INFO]  core: security barrier not initialized"
    - "[INFO]  core: seal configuration missing, not initialized"
    - "Readiness probe failed: Key Value Seal Type shamir Initialized false Sealed true"

- id: vault-sealed
  any: ["sealed true"]
  advice: >-
    Unseal the server with `vault operator unseal`. This is needed after each restart, unless
    auto-unseal is set up.
  pt-BR:
    advice: >-
      Desbloqueie-o com `vault operator unseal`. Isso é necessário após cada reinício, a menos que o
      auto-unseal esteja configurado.
  matches:
    - "Readiness probe failed: Key Value Seal Type shamir Initialized true Sealed true"
  misses:
    - "store is ready: unsealed true"

- id: storage-key-wrong
  any: ["invalidaccesskeyid", "signaturedoesnotmatch"]
  advice: Correct the access key for the object storage. Check its Secret for a trailing newline.
  pt-BR:
    advice: >-
      Corrija a chave de acesso do armazenamento de objetos. Verifique se há uma quebra de linha no
      fim do valor no Secret.
  matches:
    - An error occurred (InvalidAccessKeyId) when calling the ListObjectsV2 operation
    - "SignatureDoesNotMatch: The request signature we calculated does not match the signature you provided."

- id: bucket-missing
  any:
    - "nosuchbucket"
    - "permanentredirect"
    - "authorizationheadermalformed"
    - "bucket does not exist"
  advice: Correct the name, region and endpoint of the bucket in the configuration, or create it.
  pt-BR:
    advice: Corrija o nome, a região e o endpoint do bucket na configuração ou crie o bucket.
  matches:
    - An error occurred (NoSuchBucket) when calling the PutObject operation
    - "PermanentRedirect: The bucket you are attempting to access must be addressed using the specified endpoint."
    - "AuthorizationHeaderMalformed: The authorization header is malformed; the region 'us-east-1' is wrong"
    - ERROR The specified bucket does not exist

- id: iam-action-denied
  any: ["is not authorized to perform"]
  advice: >-
    If the error names the node's role, give the service account its own role. If this has worked
    before, find out what has changed, and do not widen any rights. Allow the action named in the
    error in the IAM policy only if the call is new.
  pt-BR:
    advice: >-
      Se o erro citar a função do nó, dê à conta de serviço uma função própria. Se isso já
      funcionou, descubra o que mudou e não amplie nenhuma permissão. Permita na política do IAM a
      ação citada no erro somente se a chamada for nova.
  matches:
    - "AccessDenied: User: arn:aws:sts::111122223333:assumed-role/node is not authorized to perform: s3:GetObject"

- id: metadata-service-unreachable
  any: ["no ec2 imds role found", "operation error ec2imds", "ec2metadataerror"]
  advice: >-
    The metadata service is not responding to the pod. Give the pod a cloud role and a region. Raise
    the node's IMDSv2 hop limit to 2 only if all its pods may use the node's role.
  adviser: awsIdentity
  pt-BR:
    advice: >-
      O pod não recebe resposta do serviço de metadados. Forneça a ele uma função de nuvem e a
      região. Aumente para 2 o limite de saltos do IMDSv2 no nó somente se todos os seus pods
      puderem usar a função do nó.
  matches:
    - failed to refresh cached credentials, no EC2 IMDS role found
    - "operation error ec2imds: GetMetadata, canceled"
    - "EC2MetadataError: failed to make EC2Metadata request"

- id: cloud-identity-lacks-right
  any:
    - "insufficient authentication scopes"
    - "iam.serviceaccounts.getaccesstoken"
    - "googleapi: error 403"
    - "authorizationpermissionmismatch"
  advice: >-
    The pod lacks a cloud identity with this permission. Bind its service account with Workload
    Identity. If this has worked before, find out what has changed, and do not widen any rights.
    Grant the IAM role only if the call is new.
  pt-BR:
    advice: >-
      O pod não tem uma identidade de nuvem com essa permissão. Vincule sua conta de serviço com
      Workload Identity. Se isso já funcionou, descubra o que mudou e não amplie nenhuma permissão.
      Conceda a função do IAM somente se a chamada for nova.
  matches:
    - "PermissionDenied: 403 Request had insufficient authentication scopes."
    - Permission 'iam.serviceAccounts.getAccessToken' denied on resource (or it may not exist).
    - "googleapi: Error 403: Caller does not have storage.objects.get access, forbidden"
    - "RESPONSE 403: ERROR CODE: AuthorizationPermissionMismatch"

- id: credential-expired
  any: ["aadsts7000222", "expiredtoken", "token has expired", "token is expired"]
  advice: The credential has expired. Renew it in its Secret, and restart the pods.
  pt-BR:
    advice: A credencial expirou. Renove-a no Secret e reinicie os pods.
  matches:
    - "AADSTS7000222: The provided client secret keys for app 'shop' are expired."
    - "ExpiredTokenException: The security token included in the request is expired"
    - ERROR invalid bearer token, Token has expired.
    - "ERROR token has invalid claims: token is expired"

- id: clock-differs
  any:
    - "requesttimetooskewed"
    - "signature expired"
    - "signature not yet current"
    - "token used before issued"
    - "clock skew*"
  advice: The node's clock differs from the server's. Check the node's time synchronization (NTP).
  pt-BR:
    advice: >-
      O relógio do nó difere do relógio do servidor. Verifique a sincronização de horário (NTP).
  matches:
    - "RequestTimeTooSkewed: The difference between the request time and the current time is too large."
    - "InvalidSignatureException: Signature expired: 20260101T114000Z is now earlier than 20260101T115300Z"
    - "InvalidSignatureException: Signature not yet current: 20260101T121000Z is still later than 20260101T120300Z"
    - ERROR Token used before issued
    - "KrbException: Clock skew too great (37)"

- id: sealed-secret-key-differs
  any: ["no key could decrypt"]
  advice: >-
    Seal the Secret again with kubeseal, for this name, namespace and controller, or restore the
    controller's old key.
  pt-BR:
    advice: >-
      Sele o Secret novamente com kubeseal, para este nome, namespace e controlador, ou restaure a
      chave antiga do controlador.
  matches:
    - "Error updating, will retry: no key could decrypt secret (password)"

- id: issuer-url-differs
  any: ["issuer did not match"]
  advice: >-
    Set the issuer URL to exactly the one that the provider publishes, with its scheme and trailing
    slash.
  pt-BR:
    advice: >-
      Defina a URL do emissor exatamente como o provedor a publica, com o esquema e a barra final.
  matches:
    - 'oidc: issuer did not match the issuer returned by provider, expected "https://id.example.com" got "https://id.example.com/"'

- id: pem-invalid
  any:
    - "failed to find any pem"
    - "no start line"
    - "key values mismatch"
    - "private key does not match"
  advice: >-
    The certificate or key is not valid PEM, or they do not match. Check the Secret for swapped or
    double-encoded values.
  pt-BR:
    advice: >-
      O certificado ou a chave não é um PEM válido, ou eles não correspondem. Procure no Secret
      valores trocados ou codificados duas vezes.
  matches:
    - "tls: failed to find any PEM data in certificate input"
    - 'nginx: [emerg] cannot load certificate "/etc/tls/tls.crt": PEM routines::no start line'
    - 'nginx: [emerg] SSL_CTX_use_PrivateKey("/etc/tls/tls.key") failed (SSL: x509 certificate routines::key values mismatch)'
    - "tls: private key does not match public key"

- id: certificate-missing
  any: ["certificate*", ".crt", ".pem", "tls.key", "keystore", "truststore"]
  with:
    - "no such file"
    - "enoent"
    - "filenotfound"
    - "nosuchfile"
    - "file is missing"
    - "certificate not found"
  unless: ["serviceaccount/"]
  adviser: mount
  advice: >-
    A certificate or its key is missing. Mount its Secret at the path in the configuration, and
    check that the certificate has been issued.
  pt-BR:
    advice: >-
      Falta um certificado ou sua chave. Monte o Secret dele no caminho da configuração e verifique
      se o certificado foi emitido.
  matches:
    - 'nginx: [emerg] cannot load certificate "/etc/tls/tls.crt": BIO_new_file() failed (No such file or directory)'
    - "open /etc/tls/tls.crt: no such file or directory"
    - "Error: ENOENT, open '/etc/tls/key.pem'"
    - "FileNotFoundError: /etc/tls/tls.key"
    - "java.io.FileNotFoundException: /etc/tls/keystore.p12"
    - "java.nio.file.NoSuchFileException: /etc/tls/truststore.jks"
    - "ERROR the certificate file is missing"
    - "ERROR TLS certificate not found"

- id: ssh-host-key-unknown
  any: ["host key verification failed", "knownhosts: key"]
  advice: >-
    Git does not trust the SSH server. Add its host key to known_hosts only if the fingerprint is
    the one that the server's owner publishes.
  pt-BR:
    advice: >-
      O Git não confia no servidor SSH. Adicione a chave de host a known_hosts somente se a
      impressão digital for a que o dono do servidor publica.
  matches:
    - Host key verification failed.
    - "ssh: handshake failed: knownhosts: key is unknown"

- id: key-file-too-open
  any:
    - "accessible by owner only"
    - "are too open"
    - "has group or world access"
    - "can only be writable by the owner"
  advice: >-
    The file must be accessible only to its owner. Use chmod 600 in an init container, or set
    defaultMode. fsGroup widens the permissions on each mount, unless fsGroupChangePolicy is
    OnRootMismatch.
  pt-BR:
    advice: >-
      Só o dono pode ter acesso a este arquivo. Use chmod 600 em um contêiner de inicialização, ou
      defaultMode. fsGroup amplia as permissões a cada montagem, a menos que fsGroupChangePolicy
      seja OnRootMismatch.
  matches:
    - Cookie file /var/lib/rabbitmq/.erlang.cookie must be accessible by owner only
    - Permissions 0644 for '/etc/ssh-key/id_ed25519' are too open.
    - 'FATAL:  private key file "/etc/tls/tls.key" has group or world access'
    - 'Exiting: error loading config file: config file ("filebeat.yml") can only be writable by the owner'
