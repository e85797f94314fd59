# The first outage has left no error, so nothing says that the second one is its return.
start:
  - node: node-1
  - deployment: wiki/pages
  - {log: wiki/pages, every: 1s, lines: [POST /upload 200 8.412 ms - 148]}
at 1m:
  - {log: wiki/pages, every: 1s, instead: true, for: 90s, lines: [POST /upload 500 8.412 ms - 148]}
at 6m:
  - log: wiki/pages
    every: 1s
    instead: true
    lines: ["ERROR thumbnail format has no encoder", POST /upload 500 8.412 ms - 148]
end: 7m30s
expect:
  incidents:
    - {object: wiki/pages, at: 1m..2m30s, stage: Resolved}
    - {object: wiki/pages, evidence: ERROR thumbnail format has no encoder, resolved: never}
  pages: [{object: wiki/pages, at: 1m..2m30s}, {object: wiki/pages, at: 6m..7m30s}]
  proposals: []
