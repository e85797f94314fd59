# The outage has lasted for longer than the move of a pod may take.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger", image: "registry.example.com/app:1.0"}
  - {patch: "Deployment/shop/cart, Deployment/bank/ledger", with: {spec: {strategy: {type: Recreate}}}}
at 10s:
  - {rollout: "shop/cart, bank/ledger", image: "registry.example.com/app:2.0"}
  - {crash: "shop/cart, bank/ledger", revision: 2, lines: ["error while loading shared libraries: libz.so.1"]}
at 4m30s:
  - {rollout: shop/cart, image: "registry.example.com/app:1.0"}
end: 4m45s
expect:
  incidents: [{cause: SharedChange}]
  pages: [{at: 10s..20s}]
  proposals: [{object: shop/cart, state: Withdrawn}, {object: bank/ledger}]
