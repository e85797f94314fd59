start:
  - node: node-1
  - {deployment: shop/ledger, replicas: 2}
at 1m:
  - {rollout: shop/ledger, image: "registry.example.com/ledger:2.0"}
  - {crash: shop/ledger, revision: 2, lines: ["Applying ledger.0042_split_amount... OK", "panic: assignment to entry in nil map"]}
end: 2m
expect:
  incidents: [{object: shop/ledger, text: "has logged: “Applying ledger.0042_split_amount... OK”"}]
  proposals: []
  pages: []
