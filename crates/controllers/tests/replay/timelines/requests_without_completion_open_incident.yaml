# After a release, requests still start, but deadlock. Nothing logs an error.
# Report the end of the successes, and propose the rollback.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/store, replicas: 2}
- log: prod/store
  every: 1s
  lines: ['Started POST "/orders" for 10.244.0.12 at 2026-09-23 12:00:00 +0000', 'Completed 200 OK in 21ms (Views: 3.2ms | ActiveRecord: 5.0ms | Allocations: 5210)']
at 4m:
- {rollout: prod/store, image: 'registry.example.com/store:1.1'}
- log: prod/store
  every: 1s
  instead: true
  revision: 2
  lines: ['Started POST "/orders" for 10.244.0.12 at 2026-09-23 12:00:00 +0000']
end: 9m
expect:
  incidents:
  - {object: prod/store, at: 4m..8m30s}
  proposals:
  - {object: prod/store, state: WaitingForApproval}
  pages:
  - {object: prod/store}
