# The errors read like a wrong mount. The workload on the other node really has one.
start:
  - node: node-{1..2}
  - {deployment: "shop/cart, bank/ledger", nodes: node-1}
  - {deployment: zoo/tickets, nodes: node-2}
at 10s:
  - patch: Node/node-1
    with:
      status:
        conditions:
          - {type: Ready, status: "True", lastTransitionTime: "2026-09-22T12:00:00Z"}
          - {type: ReadonlyFilesystem, status: "True", lastTransitionTime: "2026-09-23T12:00:10Z"}
at 20s:
  - {crash: "shop/cart, bank/ledger, zoo/tickets", lines: ["open /tmp/work/lock: read-only file system"]}
end: 1m
expect:
  incidents: [{object: node-1, cause: NodeDegraded}, {object: zoo/tickets}]
  pages: [{object: node-1}, {object: zoo/tickets}]
  proposals: []
