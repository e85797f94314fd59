# A release fails nearly all requests. Then Prometheus stops, and the outage goes on.
# Keep the incident, its page and its proposal open.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/rates, replicas: 2}
- {metric: prod/rates, requests_per_second: 30, success_ratio: 1}
at 1m:
- {rollout: prod/rates, image: 'registry.example.com/rates:1.1'}
- {metric: prod/rates, revision: 2, success_ratio: 0.03}
at 3m30s:
- {prometheus: down}
end: 12m30s
expect:
  incidents:
  - {object: prod/rates, at: 1m..3m30s, resolved: never}
  proposals:
  - {object: prod/rates, state: WaitingForApproval}
  pages:
  - {object: prod/rates, resolved: never}
