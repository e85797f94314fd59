# The first member has an incident before the shared one. The last one joins late.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, zoo/tickets", image: "registry.example.com/app:1.0"}
at 10s:
  - {rollout: shop/cart, image: "registry.example.com/app:2.0"}
  - {crash: shop/cart, revision: 2, lines: ["error while loading shared libraries: libz.so.1"]}
at 40s:
  - {rollout: bank/ledger, image: "registry.example.com/app:2.0"}
  - {crash: bank/ledger, revision: 2, lines: ["error while loading shared libraries: libz.so.1"]}
at 1m:
  - {rollout: zoo/tickets, image: "registry.example.com/app:2.0"}
  - {crash: zoo/tickets, revision: 2, lines: ["error while loading shared libraries: libz.so.1"]}
end: 1m25s
expect:
  incidents:
    - {object: shop/cart, stage: Resolved}
    - {cause: SharedChange, text: "app 2.0 broke 3 workloads"}
  pages: []
  messages:
    - {object: shop/cart, count: 3}
    - {object: Group of workloads, text: "Deployment bank/ledger: "}
  proposals:
    - {object: shop/cart, at: 10s..39s, state: WaitingForApproval}
    - {object: bank/ledger, state: WaitingForApproval}
    - {object: zoo/tickets, state: WaitingForApproval}
