# Two errors name only the protocol of the broker. One of their teams has a broker of its own.
start:
  - node: node-1
  - {deployment: "bus/broker, zoo/broker", image: "rabbitmq:4.0"}
  - {deployment: "shop/cart, bank/ledger", env: {BROKER_HOST: broker.bus.svc}}
  - deployment: post/sorter, zoo/tickets
at 10s:
  - {crash: bus/broker, reason: OOMKilled, exit: 137}
at 12s:
  - {crash: "shop/cart, bank/ledger", lines: ["Error: connect ECONNREFUSED broker.bus.svc:8080"]}
at 50s:
  - {crash: post/sorter, lines: ["pika.exceptions.ChannelWrongStateError: Channel is closed."]}
  - {crash: zoo/tickets, lines: ["FATAL Bunny::PreconditionFailed: inequivalent arg durable"]}
end: 2m10s
expect:
  incidents: [{object: bus/broker}, {object: post/sorter, text: may be related}, {object: zoo/tickets}]
  pages: [{object: bus/broker}, {object: "post/sorter, zoo/tickets", count: 2, at: 50s..2m5s}]
  proposals: []
