# Problems of ExternalSecrets.

- id: unusable-store
  any: ["*secretstore*"]
  advice: Correct kind and name in spec.secretStoreRef, or repair the store.
  pt-BR:
    advice: Corrija kind e name em spec.secretStoreRef ou repare o store.
  matches:
    - 'could not get ClusterSecretStore "vault", ClusterSecretStore.external-secrets.io "vault" not found'

- id: missing-secret
  any: ["does not exist", "*notfound", "not found"]
  advice: Create the secret at the provider, or correct its key in the ExternalSecret.
  pt-BR:
    advice: Crie o segredo no provedor ou corrija sua chave no ExternalSecret.
  matches:
    - "error processing spec.data[0] (key: shop/db), err: Secret does not exist"
    - "ResourceNotFoundException: Secrets Manager can't find the specified secret"
    - "secret not found"
