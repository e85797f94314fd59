# The worker goes on after its exception, so nothing speaks for a restart.
start:
  - node: node-1
  - {deployment: post/rabbitmq, image: "rabbitmq:3.13"}
  - {deployment: "post/letters, post/printer", env: {AMQP_URL: "amqp://rabbitmq:8080"}}
  - {log: post/letters, every: 1s, lines: [POST /letters 200 8.412 ms - 148]}
  - {log: post/printer, every: 1s, lines: [INFO printed a letter]}
at 2m:
  - log: post/printer
    every: 1s
    for: 1s
    lines:
      - 'Exception in thread "listener-1" java.lang.IllegalStateException: unknown paper size'
      - "\tat post.Printer.run(Printer.java:41)"
  - log: post/letters
    every: 1s
    instead: true
    lines: [ERROR no reply for task 81 after 2 s, POST /letters 504 2001.412 ms - 148]
end: 4m
expect:
  incidents: [{object: post/letters}]
  pages: [{object: post/letters}]
  proposals: []
