# The twin of new_nodes_without_network_page_once. A client on an old node fails, too.
start:
  - node: old-{1..2}
  - {deployment: "shop/cart, bank/ledger", nodes: old-1, replicas: 1}
  - {deployment: "data/postgres, data/search, news/feed", nodes: old-2}
at 30s:
  - node: new-1
  - {patch: Node/old-2, with: {spec: {unschedulable: true}}}
  - drain: old-1
  - {patch: Node/old-2, with: {spec: {unschedulable: false}}}
at 50s:
  - {crash: shop/cart, lines: ["dial tcp postgres.data:8080: i/o timeout"]}
  - {crash: "bank/ledger, news/feed", lines: ["Error: connect ETIMEDOUT postgres.data:8080"]}
end: 2m20s
expect:
  incidents: [{object: data/postgres, cause: DependencyUnavailable}]
  pages: [{object: data/postgres}]
  proposals: []
