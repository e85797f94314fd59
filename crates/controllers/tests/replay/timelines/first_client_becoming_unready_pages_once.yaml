# The finding of the first client is missing for a moment. The last one names only an address,
# which can be that of another database.
start:
  - node: node-1
  - {deployment: "shop/cart, bank/ledger, zoo/tickets", env: {DB_HOST: main.db.example.net}}
  - deployment: post/sorter
at 1m:
  - {log: shop/cart, every: 2s, lines: ["ERROR com.mysql.cj.jdbc.exceptions.CommunicationsException: Communications link failure"]}
at 1m30s:
  - unready: shop/cart
at 1m35s:
  - {crash: bank/ledger, lines: ["Error: connect ETIMEDOUT main.db.example.net:3306"]}
at 1m55s:
  - {crash: zoo/tickets, lines: ["Error: connect ETIMEDOUT main.db.example.net:3306"]}
at 2m30s:
  - {crash: post/sorter, lines: ["panic: dial tcp 192.0.2.40:3306: connect: connection timed out"]}
end: 3m50s
expect:
  incidents:
    - {object: "shop/cart, bank/ledger", count: 2, stage: Resolved}
    - {object: main.db.example.net}
    - {object: post/sorter}
  pages: [{object: shop/cart, resolved: never}, {object: post/sorter}]
  proposals: []
