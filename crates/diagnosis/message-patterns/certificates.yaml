# Problems of the Certificates of cert-manager.

- id: rate-limit
  any: ["ratelimited"]
  advice: Wait until the CA's rate limit resets. New requests do not help.
  pt-BR:
    advice: Aguarde o fim do limite de requisições da CA. Novas requisições não ajudam.
  matches:
    - "429 urn:ietf:params:acme:error:rateLimited: too many certificates already issued"

- id: http-challenge
  any: ["http-01"]
  advice: Make /.well-known/acme-challenge/ of the domain reachable on port 80.
  pt-BR:
    advice: Torne /.well-known/acme-challenge/ do domínio acessível na porta 80.
  matches:
    - "Waiting for HTTP-01 challenge propagation: wrong status code '404', expected '200'"

- id: dns-challenge
  any: ["dns-01"]
  advice: Check that the TXT record _acme-challenge appears on the domain's name servers.
  pt-BR:
    advice: Verifique se o registro TXT _acme-challenge aparece nos servidores de nomes do domínio.
  matches:
    - 'Waiting for DNS-01 challenge propagation: DNS record for "example.com" not yet propagated'

- id: missing-issuer
  any: ["issuer\" does not exist"]
  advice: Correct kind and name in spec.issuerRef, or create the issuer.
  pt-BR:
    advice: Corrija kind e name em spec.issuerRef ou crie o emissor.
  matches:
    - 'Referenced "ClusterIssuer" does not exist'
