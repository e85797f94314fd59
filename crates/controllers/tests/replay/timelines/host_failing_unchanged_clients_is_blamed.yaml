# The same errors without a release: the host has a new certificate that nobody trusts.
start:
  - {node: "node-{1..3}"}
  - {deployment: "team-{1..6}/api", replicas: 2, env: {LOGIN_URL: "https://login.example.net"}}
at 1m:
  - crash: "team-{1..6}/api"
    lines: ['Get "https://login.example.net/keys": tls: failed to verify certificate: x509: certificate signed by unknown authority']
end: 3m
expect:
  incidents:
    - {kind: Host, object: login.example.net}
  pages:
    - {object: login.example.net, at: 1m..2m}
  proposals: []
