# One unrelated fault begins amid the storm, and another after its summary.
start:
  - node: node-1
  - deployment: team-{1..20}/app, bank/ledger, shop/cart
at 10s:
  - {crash: "team-{1..20}/app", lines: ["panic: assignment to entry in nil map"]}
at 15s:
  - {crash: bank/ledger, lines: ["panic: index out of range"]}
at 40s:
  - {crash: shop/cart, lines: ["panic: integer divide by zero"]}
at 50s:
  - recover: team-{1..20}/app
at 2m:
  - recover: bank/ledger
end: 9m
expect:
  incidents:
    - {count: 21, stage: Resolved}
    - {object: shop/cart, resolved: never}
  pages:
    - {count: 3, object: "team-{1..20}/app", at: 10s..15s, resolved: 5m50s..7m}
    - {object: "", at: 20s..25s, text: index out of range, resolved: 7m..9m}
    - {object: shop/cart, at: 40s..50s, text: divide by zero, resolved: never}
  proposals: []
