# Errors in the call of an admission webhook whose pods can be healthy. A reason completes "The API
# server must ask the webhook, but".

- id: expired-certificate
  any: ["certificate has expired"]
  matchCase: true
  cause: CertificateExpired
  reason: its certificate has expired
  advice: Renew the certificate of the webhook, then restart its pods.
  pt-BR:
    reason: o certificado dele expirou
    advice: Renove o certificado do webhook e reinicie seus pods.
  matches:
    - "tls: failed to verify certificate: x509: certificate has expired or is not yet valid"

- id: untrusted-certificate
  any: ["x509:"]
  matchCase: true
  cause: AdmissionWebhookUnavailable
  reason: it does not trust its certificate
  advice: >-
    Set caBundle in the webhook configuration to the CA that issued the certificate. The certificate
    must cover the host in the error. Many webhooks renew both when their pods restart.
  pt-BR:
    reason: não confia no certificado dele
    advice: >-
      Defina caBundle na configuração do webhook como o emissor do certificado, que deve conter o
      host citado no erro. Muitos webhooks renovam ambos quando seus pods reiniciam.
  matches:
    - "tls: failed to verify certificate: x509: certificate signed by unknown authority"

- id: timeout
  any: ["deadline exceeded", "i/o timeout", "Client.Timeout"]
  matchCase: true
  cause: AdmissionWebhookUnavailable
  reason: it gets no answer in time
  advice: >-
    Check the webhook's server, and that firewalls and network policies allow the API server to
    reach its port.
  pt-BR:
    reason: não recebe resposta a tempo
    advice: >-
      Verifique o servidor do webhook e se os firewalls e as políticas de rede permitem que o
      servidor de API acesse sua porta.
  matches:
    - "failed to call webhook: context deadline exceeded"
    - "failed to call webhook: dial tcp 10.96.3.7:443: i/o timeout"
    - "request canceled while waiting for connection (Client.Timeout exceeded while awaiting headers)"
