# A partner ends its daily import just after a release. Only probes and one slow export follow.
# Report nothing.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/import, replicas: 2}
- log: prod/import
  every: 500ms
  lines: ['{"level":"info","method":"POST","path":"/v1/items","status":200,"duration_ms":14}']
at 3m:
- {rollout: prod/import, image: 'registry.example.com/import:1.1'}
at 3m40s:
- log: prod/import
  every: 10s
  instead: true
  lines: ['{"level":"info","method":"GET","path":"/healthz","status":200,"duration_ms":1}']
at 5m:
- log: prod/import
  lines: ['{"level":"info","method":"POST","path":"/v1/export","status":200,"duration_ms":9400}']
end: 9m
expect:
  incidents: []
  proposals: []
  pages: []
