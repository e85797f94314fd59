# Two teams lose different hosts. The second one has its own page, also after a restart, so the
# silence of the first hides nothing.
start:
  - node: node-1
  - {deployment: shop/cart, env: {DATABASE_URL: "postgres://db.example.com:5432/app"}}
  - {deployment: bank/ledger, env: {CACHE_URL: "redis://cache.example.net:6379"}}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: team, namespace: bank}
      spec:
        enabled: true
        channels: [{name: bank, type: pagerduty, config: {routing_key: key, base_url: $RECEIVER/bank}}]
        rules: [{name: outages, channels: [bank], severities: [critical]}]
at 10s:
  - {crash: shop/cart, lines: ["dial tcp db.example.com:5432: connect: connection refused"]}
at 1m10s:
  - {restart: opsdeck}
at 1m20s:
  - {crash: bank/ledger, lines: ["dial tcp cache.example.net:6379: i/o timeout"]}
at 2m30s:
  - {silence: Migration, with: {namespace: shop, duration: 30m}}
end: 2m40s
expect:
  incidents:
    - {object: shop/cart}
    - {object: bank/ledger}
  pages:
    - {object: shop/cart, channel: pager}
    - {object: bank/ledger, channel: bank, at: 1m20s..2m20s, without: shop}
    - {object: bank/ledger, channel: pager, at: 1m20s..2m20s}
  proposals: []
