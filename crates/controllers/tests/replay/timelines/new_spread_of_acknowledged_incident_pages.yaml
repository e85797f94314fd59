# After a release of the cluster DNS, the errors of one team are enough to keep its incident open.
start:
  - node: node-1
  - deployment: kube-system/coredns, games/store, games/lobby, shop/web, bank/api
  - {log: "games/store, games/lobby, shop/web, bank/api", every: 1s, lines: [GET /items 200 8ms]}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: opsdeck}
      spec:
        channels:
          - {name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb}}
        rules: [{name: all, channels: [bank], namespaces: [bank]}]
at 2m:
  - log: games/store, games/lobby, shop/web, bank/api
    every: 1s
    instead: true
    lines: &errors
      - "ERROR dial tcp: lookup pay.example.com on 10.96.0.10:53: read udp 10.244.1.7:41822->10.96.0.10:53: i/o timeout"
      - GET /items 500 9ms
at 4m:
  - {patch: Issue/kube-system/coredns, with: {metadata: {annotations: {aiops.chatcli.io/acknowledged: "true"}}}}
  - {rollout: kube-system/coredns, image: "registry.example.com/coredns:1.1"}
  - recover: shop/web, bank/api
at 11m:
  - {log: "shop/web, bank/api", every: 1s, instead: true, lines: *errors}
end: 12m
expect:
  incidents: [{object: kube-system/coredns, resolved: never}]
  pages:
    - {channel: pager, at: 2m..4m, resolved: 11m..12m}
    - {channel: bank, at: 2m..4m, resolved: 9m..10m}
    - {channel: pager, object: kube-system/coredns, at: 11m..12m, resolved: never}
    - {channel: bank, at: 11m..12m, resolved: never}
  proposals: []
