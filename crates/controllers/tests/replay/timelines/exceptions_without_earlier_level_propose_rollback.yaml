# A consumer that never logged fails on each message after a release.
# Report it, and propose the rollback.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/indexer, replicas: 2}
at 1m:
- {rollout: prod/indexer, image: 'registry.example.com/indexer:3.0'}
- log: prod/indexer
  every: 1s
  revision: 2
  lines: ['2026-09-23T12:01:09.412Z ERROR 1 --- [ntainer#0-0-C-1] o.s.k.l.KafkaMessageListenerContainer    : Error handler threw an exception', 'com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException: Unrecognized field "sku" (class com.example.Product), not marked as ignorable', "\tat com.example.Indexer.onMessage(Indexer.java:52)"]
end: 5m
expect:
  incidents:
  - {object: prod/indexer, at: 1m..4m30s}
  proposals:
  - {object: prod/indexer, state: WaitingForApproval}
  pages: []
