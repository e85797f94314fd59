start:
  - node: node-1
  - deployment: data/postgres
  - {deployment: "shop/web, bank/api", env: {DB_URL: "http://postgres.data.svc.cluster.local:8080"}}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        channels: [{name: shop, type: webhook, config: {url: $RECEIVER/shop}}]
        rules: [{name: all, channels: [shop]}]
at 1m:
  - {crash: shop/web, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m:
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
at 8m:
  - recover: data/postgres, shop/web
end: 22m
expect:
  incidents:
    - {object: shop/web, resolved: 2m..2m10s, text: superseded}
    - {object: data/postgres, stage: Resolved}
  pages:
    - {object: shop/web, at: 1m..1m30s, resolved: 13m..22m}
  proposals: []
  messages:
    - {count: 2, event: opened, object: shop/web}
    - {channel: chat, object: shop/web, text: Incident merged, without: recovered}
    - {channel: chat, object: data/postgres, event: opened}
    - {channel: chat, object: data/postgres, event: resolved}
    - {channel: shop, event: resolved, at: 13m..22m}
