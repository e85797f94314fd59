# Release 2.0 fails. A person rolls out 2.0.1, which starts slowly and works.
# Withdraw the waiting rollback, watch, and propose nothing more.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/quotes, replicas: 2, startup: 40s}
- log: prod/quotes
  every: 1s
  lines: ['INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 200 OK']
at 2m:
- {rollout: prod/quotes, image: 'registry.example.com/quotes:2.0'}
- log: prod/quotes
  every: 1s
  instead: true
  revision: 2
  lines: ['Traceback (most recent call last):', '  File "/app/quotes/tax.py", line 41, in rate', 'KeyError: ''vat_class''', 'INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 500 Internal Server Error']
at 5m30s:
- {rollout: prod/quotes, image: 'registry.example.com/quotes:2.0.1'}
end: 12m
expect:
  incidents:
  - {object: prod/quotes, at: 2m..5m30s, resolved: 6m..12m}
  proposals:
  - {object: prod/quotes, at: 2m..5m30s, state: Withdrawn}
  pages:
  - {object: prod/quotes}
