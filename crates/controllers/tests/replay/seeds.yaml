# The cluster of the random timelines. Beside `pager`, `severe` gets all high and critical incidents,
# and `bank` the critical ones of its namespace. Some seeds add the other pagers.
invariants: [pager, severe, bank, genie, late, lead]
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", replicas: 2}
  - {deployment: data/postgres, replicas: 2, image: "postgres:16"}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: severe, namespace: opsdeck}
      spec:
        channels: [{name: severe, type: pagerduty, config: {base_url: $RECEIVER/severe, routing_key: a}}]
        rules: [{name: severe, severities: [critical, high], channels: [severe]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: b}}]
        rules: [{name: critical, severities: [critical], channels: [bank]}]
