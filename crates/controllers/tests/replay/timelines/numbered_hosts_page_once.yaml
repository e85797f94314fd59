# Each client names another broker of one cluster. An address alone can be of another cluster.
start:
  - node: node-1
  - deployment: shop/cart, bank/ledger, zoo/tickets, post/sorter
at 10s:
  - {crash: shop/cart, lines: ["panic: kafka: dial tcp node1.stream.example.net:9093: i/o timeout"]}
at 20s:
  - {crash: post/sorter, lines: ["panic: kafka: no available brokers: dial tcp 203.0.113.7:9093: i/o timeout"]}
at 30s:
  - {crash: bank/ledger, lines: ["KafkaJSConnectionError: connect ETIMEDOUT node2.stream.example.net:9093"]}
at 40s:
  - {crash: zoo/tickets, lines: ["FATAL dial tcp node3.stream.example.net:9093: i/o timeout"]}
end: 2m
expect:
  incidents:
    - {object: shop/cart, stage: Resolved}
    - {object: node1.stream.example.net, text: or its peers, resolved: never}
    - {object: post/sorter}
  pages: [{object: shop/cart, resolved: never}, {object: post/sorter}]
  proposals: []
