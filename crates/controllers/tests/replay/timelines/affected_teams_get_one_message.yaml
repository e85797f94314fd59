# The owner of the root snoozes, resolves, deletes and edits its incident. The teams notice nothing.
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
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: opsdeck}
      spec:
        channels: [{name: bank, type: webhook, config: {url: $RECEIVER/bank}}]
        rules: [{name: all, channels: [bank], namespaces: [bank]}]
at 1m:
  - {crash: data/postgres, lines: ["panic: assignment to entry in nil map"]}
at 1m10s:
  - {crash: shop/web, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m:
  - patch: Issue/data/postgres
    with: {metadata: {annotations: {aiops.chatcli.io/snoozed-until: "2099-01-01T00:00:00Z"}}}
  - {crash: bank/api, lines: ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 2m30s:
  - {patch: Issue/data/postgres, with: {status: {state: Resolved}}}
at 3m:
  - delete: Issue/data/postgres
at 3m30s:
  - {patch: Issue/data/postgres, with: {spec: {resource: {namespace: bank}}}}
at 6m:
  - recover: data/postgres, shop/web, bank/api
end: 14m
expect:
  incidents: [{object: bank/postgres}, {object: data/postgres}]
  pages:
    - {object: data/postgres, at: 1m..1m10s, resolved: 3m..3m5s}
    - {object: data/postgres, at: 3m..3m15s}
    - {object: data/postgres, at: 3m30s..3m45s}
  proposals: []
  messages:
    - {channel: shop, event: opened, object: shop/web, at: 1m10s..1m40s, without: "data, postgres, nil map, bank"}
    - {channel: bank, event: opened, object: bank/api, at: 2m..2m30s, without: "data, postgres, nil map, shop"}
    - {channel: shop, event: resolved, at: 8m..14m, without: "data, postgres, bank"}
    - {channel: bank, event: resolved, at: 8m..14m, without: "data, postgres, shop"}
    - {count: 7, channel: chat, object: data/postgres}
