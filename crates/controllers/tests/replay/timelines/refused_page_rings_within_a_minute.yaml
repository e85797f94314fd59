# The pager refuses the first two requests. The chat learns of that, and of its end.
start:
  - node: node-1
  - deployment: shop/web
at 5s:
  - pagers: refusing
at 10s:
  - {crash: shop/web, lines: ["panic: assignment to entry in nil map"]}
at 30s:
  - pagers: up
end: 1m15s
expect:
  incidents: [{object: shop/web}]
  pages: [{object: shop/web, at: 30s..45s}]
  proposals: []
  messages:
    - {event: opened}
    - {event: warning, at: 10s..30s, text: has refused the page}
    - {event: warning, at: 40s..1m10s, text: No refused page}
