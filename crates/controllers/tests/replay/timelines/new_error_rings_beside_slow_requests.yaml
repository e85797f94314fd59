# The incident of the slow requests has no error. The failing uploads do not continue it.
start:
  - node: node-1
  - deployment: chat/server
  - {log: chat/server, every: 500ms, lines: ['{"method":"GET","path":"/sync","status":200,"duration_ms":90}']}
at 3m:
  - log: chat/server
    every: 500ms
    instead: true
    lines: ['{"method":"GET","path":"/sync","status":200,"duration_ms":3500}']
at 6m:
  - {person: chat/server, does: acknowledge}
at 7m:
  - log: chat/server
    every: 500ms
    lines:
      - "ERROR thumbnail format has no encoder"
      - '{"method":"POST","path":"/upload","status":500,"duration_ms":12}'
end: 10m
expect:
  incidents:
    - {object: chat/server, at: 3m..6m, stage: Resolved}
    - {object: chat/server, evidence: ERROR thumbnail format has no encoder, resolved: never}
  pages:
    - {object: chat/server, at: 7m..10m, text: thumbnail format has no encoder, acknowledged: never}
  proposals: []
