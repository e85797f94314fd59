# All requests fail throughout. The second error has nothing to do with the first.
start:
  - node: node-1
  - deployment: wiki/pages
  - {log: wiki/pages, every: 1s, lines: [POST /upload 200 8.412 ms - 148]}
at 1m:
  - log: wiki/pages
    every: 1s
    instead: true
    lines: ["ERROR cannot render the page: the index is being rebuilt", POST /upload 500 8.412 ms - 148]
at 2m30s:
  - {person: wiki/pages, does: acknowledge}
at 4m:
  - log: wiki/pages
    every: 1s
    instead: true
    lines: ["ERROR thumbnail format has no encoder", POST /upload 500 8.412 ms - 148]
end: 7m
expect:
  incidents:
    - {object: wiki/pages, evidence: "ERROR cannot render the page: the index is being rebuilt", stage: Resolved}
    - {object: wiki/pages, evidence: ERROR thumbnail format has no encoder, began: 3m55s..4m30s, resolved: never}
  pages:
    - {object: wiki/pages, acknowledged: 2m30s}
    - {object: wiki/pages, at: 4m30s..6m, text: thumbnail format has no encoder, acknowledged: never}
  proposals: []
