# After a release, a crawler sends paths and user agents that look like failures. All succeed.
# Report nothing.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/docs, replicas: 2}
- log: prod/docs
  every: 1s
  lines: ['203.0.113.7 - - [23/Sep/2026:12:00:00 +0000] "GET / HTTP/1.1" 200 512 "-" "Mozilla/5.0"']
at 2m:
- {rollout: prod/docs, image: 'registry.example.com/docs:1.1'}
at 2m20s:
- log: prod/docs
  every: 500ms
  lines: ['203.0.113.7 - - [23/Sep/2026:12:00:00 +0000] "GET /search?q=NullPointerException&status=500 HTTP/1.1" 200 512 "-" "probe status=503 duration=30s level=error"', '203.0.113.7 - - [23/Sep/2026:12:00:00 +0000] "GET /errors/502 HTTP/1.1" 200 512 "-" "x\" 500 0 \"-"']
end: 7m
expect:
  incidents: []
  proposals: []
  pages: []
