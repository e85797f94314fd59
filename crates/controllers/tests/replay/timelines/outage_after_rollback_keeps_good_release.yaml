# The first events of the stage `timeline`. A provider fails a minute after a rollback, which is
# no reason to leave 3.2.1, then or when 3.3.0 is deployed again.
start:
  - node: node-1
  - {deployment: bikes/rentals, replicas: 2, image: "localhost/rentals:3.2.0"}
  - {log: bikes/rentals, every: 1s, lines: ['INFO:     10.244.1.17:48212 - "POST /v1/rentals HTTP/1.1" 201 Created']}
at 1m:
  - {rollout: bikes/rentals, image: "localhost/rentals:3.2.1"}
at 3m:
  - {rollout: bikes/rentals, image: "localhost/rentals:3.3.0"}
  - log: bikes/rentals
    revision: 3
    every: 1s
    lines:
      - "ERROR unhandled exception: KeyError: 'battery_level'"
      - 'INFO:     10.244.1.17:48212 - "POST /v1/rentals HTTP/1.1" 500 Internal Server Error'
at 4m20s:
  - {rollout: bikes/rentals, image: "localhost/rentals:3.2.1"}
at 5m15s:
  - log: bikes/rentals
    every: 1s
    for: 80s
    lines:
      - "ERROR unhandled exception: RuntimeError: POST http://docks.example.com/v2/releases: HTTP Error 503"
      - 'INFO:     10.244.1.17:48212 - "POST /v1/rentals HTTP/1.1" 500 Internal Server Error'
at 10m:
  - {rollout: bikes/rentals, image: "localhost/rentals:3.3.0"}
end: 11m
expect:
  incidents:
    - {object: bikes/rentals, at: 3m..4m}
    - {object: bikes/rentals, at: 5m..6m, suspects: ""}
    - {object: bikes/rentals, at: 10m..11m, suspects: "container app: image localhost/rentals:3.2.1 → localhost/rentals:3.3.0"}
  proposals:
    - {at: 3m..4m, text: toRevision=2}
    - {at: 10m..11m, text: toRevision=4}
  pages: []
