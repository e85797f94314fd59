# The release starts slowly, and logs the same errors as the one before it.
start:
  - node: node-1
  - {deployment: shop/orders, startup: 50s}
  - {log: shop/orders, every: 2s, lines: ["ERROR price of SKU-17 is invalid, keeping the old one"]}
at 1m:
  - {rollout: shop/orders, image: registry.example.com/orders:2.0}
end: 7m20s
expect:
  incidents: []
  proposals: []
  pages: []
  verdicts:
    - {object: shop/orders, state: Healthy, at: 6m50s..7m15s, incident: none}
