# A release serves well for five minutes. Then the certificate of a carrier expires.
# Page with the certificate error. Neither a rollback nor a restart helps.
start:
- {node: 'node-{1..2}'}
- deployment: prod/labels
  replicas: 2
  env: {CARRIER_URL: 'https://api.carrier.example.com', LOG_LEVEL: info}
- log: prod/labels
  every: 1s
  lines: ['[GIN] 2026/09/23 - 12:00:00 | 200 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
at 1m:
- rollout: prod/labels
  env: {LOG_LEVEL: debug}
at 6m:
- log: prod/labels
  every: 1s
  instead: true
  lines: ['Error #01: Post "https://api.carrier.example.com/v2/labels": tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time 2026-09-23T12:06:01Z is after 2026-09-23T12:05:59Z', '[GIN] 2026/09/23 - 12:00:00 | 502 |    4.312871ms |     10.244.2.31 | POST     "/v1/events"']
end: 9m30s
expect:
  incidents:
  - {at: 6m..9m, text: certificate}
  proposals: []
  pages:
  - {at: 6m..9m30s}
