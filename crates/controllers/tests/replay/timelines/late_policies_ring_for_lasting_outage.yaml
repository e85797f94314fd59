# During the outage, one policy is created, one is enabled, and one is widened.
invariants: [pager, created, enabled, widened]
start:
  - node: node-1
  - {deployment: data/postgres, replicas: 2}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: enabled, namespace: opsdeck}
      spec:
        enabled: false
        channels: [{name: enabled, type: pagerduty, config: {base_url: $RECEIVER/enabled, routing_key: secret-of-enabled}}]
        rules: [{name: outages, severities: [critical], channels: [enabled]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: widened, namespace: opsdeck}
      spec:
        channels: [{name: widened, type: pagerduty, config: {base_url: $RECEIVER/widened, routing_key: secret-of-widened}}]
        rules: [{name: outages, severities: [low], channels: [widened]}]
at 5s:
  - {crash: data/postgres, for: 250s, lines: ["panic: the disk is read-only"]}
at 45s:
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: created, namespace: opsdeck}
      spec:
        channels: [{name: created, type: opsgenie, config: {base_url: $RECEIVER/created, api_key: secret-of-created}}]
        rules: [{name: outages, severities: [critical], channels: [created]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: enabled, namespace: opsdeck}
      spec:
        channels: [{name: enabled, type: pagerduty, config: {base_url: $RECEIVER/enabled, routing_key: secret-of-enabled}}]
        rules: [{name: outages, severities: [critical], channels: [enabled]}]
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: widened, namespace: opsdeck}
      spec:
        channels: [{name: widened, type: pagerduty, config: {base_url: $RECEIVER/widened, routing_key: secret-of-widened}}]
        rules: [{name: outages, severities: [low, critical], channels: [widened]}]
end: 30m
