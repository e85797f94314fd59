# Somebody snoozes and resolves the incident while the old pods serve. Then a drain takes one away.
start:
  - node: node-{1..2}
  - {deployment: shop/web, nodes: node-1}
  - {deployment: bank/api, nodes: node-2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: shop, namespace: shop}
      spec:
        channels: [{name: shop, type: webhook, config: {url: $RECEIVER/shop}}]
        rules: [{name: all, channels: [shop]}]
at 1m:
  - {fail-pull: "shop/web, bank/api", message: "dial tcp 192.0.2.9:443: connect: connection refused"}
  - {rollout: "shop/web, bank/api", image: "registry.example.com/app:2"}
at 2m:
  - patch: Issue/opsdeck/registry.example.com
    with: {metadata: {annotations: {aiops.chatcli.io/snoozed-until: "2099-01-01T00:00:00Z"}}}
  - {patch: Issue/opsdeck/registry.example.com, with: {status: {state: Resolved}}}
at 3m:
  - drain: node-2
end: 4m
expect:
  incidents: [{kind: Registry, severity: critical, resolved: never}]
  pages: [{object: registry.example.com, at: 3m..3m20s}]
  proposals: []
