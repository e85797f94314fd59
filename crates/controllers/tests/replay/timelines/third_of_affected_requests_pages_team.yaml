# `shop/orders` fails few requests, but those are a third of the requests of `bank/web`.
start:
  - node: node-1
  - deployment: shop/orders
  - {deployment: bank/web, env: {ORDERS_URL: "http://orders.shop:8080"}}
  - {metric: "shop/orders, bank/web", requests_per_second: 20, success_ratio: 1}
  - apply:
      apiVersion: platform.chatcli.io/v1alpha1
      kind: NotificationPolicy
      metadata: {name: bank, namespace: bank}
      spec:
        channels: [{name: bank, type: opsgenie, config: {base_url: $RECEIVER/bank, api_key: secret-of-bank}}]
        rules: [{name: critical, channels: [bank], severities: [critical]}]
at 2m:
  - {metric: shop/orders, requests_per_second: 20, success_ratio: 0.8}
  - {metric: bank/web, success_ratio: 0.67}
end: 7m
expect:
  incidents: [{object: shop/orders, severity: high}, {object: bank/web, severity: critical}]
  pages:
    - {channel: pager, object: bank/web, at: 4m..4m45s}
    - {channel: bank, object: bank/web, at: 4m..4m45s}
  proposals: []
