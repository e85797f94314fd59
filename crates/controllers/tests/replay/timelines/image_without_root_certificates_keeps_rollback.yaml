# A slimmer image lacks the root certificates. Scaling during the incident changes nothing.
# Propose the rollback, and keep it waiting through the scaling.
start:
- {node: 'node-{1..2}'}
- deployment: prod/payouts
  replicas: 2
  env: {BANK_URL: 'https://api.bank.example.com'}
- log: prod/payouts
  every: 1s
  lines: ['[GIN] 2026/09/23 - 12:00:00 | 200 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 2m:
- {rollout: prod/payouts, image: 'registry.example.com/payouts:1.1-slim'}
- log: prod/payouts
  every: 1s
  instead: true
  revision: 2
  lines: ['Error #01: Post "https://api.bank.example.com/transfers": tls: failed to verify certificate: x509: certificate signed by unknown authority', '[GIN] 2026/09/23 - 12:00:00 | 500 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 5m:
- {rollout: prod/payouts, replicas: 4}
end: 7m
expect:
  incidents:
  - {object: prod/payouts, at: 2m..5m}
  proposals:
  - {object: prod/payouts, at: 2m..5m, state: WaitingForApproval}
  pages:
  - {object: prod/payouts}
