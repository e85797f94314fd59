# Errors of controllers that call another system. They apply after those of the product.

- id: untrusted-server
  any: ["x509:"]
  advice: Add the server's CA to the controller's trust store, or renew the server's certificate.
  pt-BR:
    advice: Forneça ao controlador a CA do servidor ou renove o certificado do servidor.
  matches:
    - 'Get "https://git.example.com/info/refs": tls: failed to verify certificate: x509: certificate signed by unknown authority'

- id: unreachable-server
  any: ["no such host", "connection refused", "i/o timeout"]
  advice: Correct the address shown in the error, or allow the controller to reach it.
  pt-BR:
    advice: Corrija o endereço citado no erro ou permita que o controlador o acesse.
  matches:
    - "dial tcp: lookup git.example.com on 10.96.0.10:53: no such host"
    - "dial tcp 10.0.3.7:8200: connect: connection refused"
    - "dial tcp 10.0.3.7:443: i/o timeout"

- id: exceeded-quota
  any: ["exceeded quota", "quota exceeded", "quotaexceeded", "quota_exceeded"]
  advice: Raise the quota named in the error, or request less.
  pt-BR:
    advice: Aumente a cota citada no erro ou solicite menos.
  matches:
    - 'services "db" is forbidden: exceeded quota: objects, requested: services=1'
    - "googleapi: Error 429: Quota exceeded for quota metric"
    - "api error QuotaExceeded"
    - "operation failed with QUOTA_EXCEEDED"

- id: refused-credentials
  any:
    - "authentication required"
    - "unable to authenticate"
    - "unauthorized"
    - "accessdenied"
    - "access denied"
    - "permission denied"
    - "forbidden"
    - "iam role*"
    - "invalid username or password"
  advice: >-
    Correct the credentials that the controller uses for this object. Grant them the missing
    permission only if they have never had it.
  pt-BR:
    advice: >-
      Corrija as credenciais que o controlador usa para este objeto. Conceda a elas a permissão
      somente se nunca a tiveram.
  matches:
    - "failed to list refs: authentication required"
    - "ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey]"
    - "failed to fetch index.yaml: 401 Unauthorized"
    - "api error AccessDeniedException: no identity-based policy allows the action"
    - "remote: HTTP Basic: Access denied"
    - "Code: 403. Errors: * permission denied"
    - "unexpected status code 403 Forbidden"
    - "login failed: Invalid username or password"
    - "an IAM role must be associated with service account reader"
