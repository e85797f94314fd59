# Problems of the Issuers and ClusterIssuers of cert-manager.

- id: missing-secret
  any: ["not found"]
  advice: Create the Secret that the issuer refers to, or correct its name.
  pt-BR:
    advice: Crie o Secret a que o emissor se refere ou corrija seu nome.
  matches:
    - 'Error getting keypair for CA issuer: secrets "ca" not found'
