start:
  - node: node-1
  - {deployment: shop/ledger, replicas: 2}
at 1m:
  - {rollout: shop/ledger, image: "registry.example.com/ledger:2.0"}
  - {crash: shop/ledger, revision: 2, lines: ["No migrations to apply.", "panic: assignment to entry in nil map"]}
end: 2m
expect:
  incidents: [{object: shop/ledger}]
  proposals: [{object: shop/ledger, state: WaitingForApproval, remarks: "1", text: No migrations to apply}]
  pages: []
