# A new process learns the labels only with its first diagnosis.
start:
  - node: node-1
  - deployment: shop/web, lab/silenced, lab/capped
  - {patch: Deployment/lab/silenced, with: {metadata: {labels: {env: test}}}}
  - {patch: Deployment/lab/capped, with: {metadata: {labels: {env: demo}}}}
at 5s:
  - {silence: tests, with: {labels: {env: test}, duration: 1h}}
  - {silence: demos, with: {labels: {env: demo}, maxSeverity: low, duration: 1h}}
at 10s:
  - {crash: shop/web, lines: ["panic: there is no plan"]}
  - {crash: lab/silenced, lines: ["panic: index out of range"]}
  - {crash: lab/capped, lines: ["panic: integer divide by zero"]}
at 1m:
  - restart: opsdeck
end: 1m30s
expect:
  incidents: [{count: 3, resolved: never}]
  pages: [{object: shop/web, at: 10s..40s, resolved: never}]
  proposals: []
  messages: [{object: shop/web, event: opened, at: 10s..1m}, {object: lab/capped, event: opened, at: 10s..1m}]
