# Release 2.0 fails, and so does the hotfix 2.0.1.
# Opsdeck restarts after the hotfix, and still proposes 1.0, never 2.0.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/quotes, replicas: 2}
- log: prod/quotes
  every: 1s
  lines: ['INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 200 OK']
at 1m30s:
- {rollout: prod/quotes, image: 'registry.example.com/quotes:2.0'}
- log: prod/quotes
  every: 1s
  instead: true
  revision: 2
  lines: ['Traceback (most recent call last):', '  File "/app/quotes/tax.py", line 41, in rate', 'KeyError: ''vat_class''', 'INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 500 Internal Server Error']
at 4m:
- {rollout: prod/quotes, image: 'registry.example.com/quotes:2.0.1'}
- log: prod/quotes
  every: 1s
  instead: true
  revision: 3
  lines: ['Traceback (most recent call last):', '  File "/app/quotes/tax.py", line 41, in rate', 'KeyError: ''vat_class''', 'INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 500 Internal Server Error']
at 4m10s:
- {restart: opsdeck}
at 8m:
- {approve: prod/quotes}
end: 12m
expect:
  incidents:
  - {object: prod/quotes, at: 1m30s..4m}
  proposals:
  - {object: prod/quotes, state: Withdrawn}
  - {object: prod/quotes, at: 4m..8m, state: Fixed}
  pages:
  - {object: prod/quotes}
