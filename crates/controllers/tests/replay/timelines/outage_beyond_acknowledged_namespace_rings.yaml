# An operator of `shop` cannot acknowledge the outage of `bank`. An admin can.
invariants: [pager]
start:
  - node: node-1
  - deployment: shop/api, bank/ledger
at 5s:
  - {crash: shop/api, lines: ["panic: there is no plan"]}
at 20s:
  - {person: shop/api, does: acknowledge, rights: shop}
at 40s:
  - {crash: bank/ledger, lines: ["FATAL dial tcp api.shop.svc.cluster.local:8080: connect: connection refused"]}
at 1m20s:
  - {in-pager: shop/api, does: acknowledge, webhook: true}
end: 1m40s
expect:
  incidents: [{object: shop/api}]
  pages:
    - {object: shop/api, acknowledged: 20s..22s, resolved: 40s..1m}
    - {object: shop/api, at: 40s..1m, acknowledged: 1m20s, resolved: never}
  proposals: []
