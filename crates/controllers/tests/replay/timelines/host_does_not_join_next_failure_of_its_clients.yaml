# The clients of an outside database lose one in the cluster next. That is not why the first has
# failed, so the alert of the host must not name it as the cause.
invariants: [pager, lead]
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, data/postgres", replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: lead, namespace: opsdeck}
      spec:
        channels: [{name: lead, type: pagerduty, config: {base_url: $RECEIVER/lead, routing_key: a}}]
        rules: []
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: EscalationPolicy
      metadata: {name: night, namespace: opsdeck}
      spec:
        enabled: true
        severities: [critical]
        levels:
          - {name: first, notifyChannels: [chat], targets: [], timeoutMinutes: 1}
          - {name: second, notifyChannels: [lead], targets: [], timeoutMinutes: 1}
at 66s:
  - {crash: bank/ledger, lines: &outside ["FATAL dial tcp db.example.com:5432: connect: connection refused"]}
at 69s:
  - {crash: shop/cart, lines: *outside}
at 97s:
  - {crash: data/postgres, lines: ["panic: the disk is read-only"]}
  - {crash: bank/ledger, lines: &inside ["FATAL dial tcp postgres.data.svc.cluster.local:8080: connect: connection refused"]}
at 121s:
  - restart: opsdeck
at 127s:
  - {crash: shop/cart, lines: *inside}
end: 9m
expect:
  incidents: [{object: db.example.com, text: superseded}, {object: data/postgres, resolved: never}]
  pages:
    - {object: db.example.com, resolved: 2m..9m, count: 2}
    - {object: data/postgres, resolved: never, count: 2}
  proposals: []
