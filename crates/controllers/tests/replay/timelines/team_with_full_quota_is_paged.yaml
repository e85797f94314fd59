# The namespace takes no Issue, and the team has its own pager.
invariants: [pager, bank]
start:
  - node: node-1
  - {deployment: bank/ledger, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: pagerduty, config: {base_url: $RECEIVER/bank, routing_key: secret-of-bank}}]
        rules: [{name: outages, severities: [critical], channels: [bank]}]
at 1s:
  - {quota: bank, is: full}
at 5s:
  - {crash: bank/ledger, for: 200s, lines: ["panic: there is no plan"]}
end: 30m
