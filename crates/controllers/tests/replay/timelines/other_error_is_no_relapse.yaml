# The second fault comes while the first incident recovers. Each keeps its own start and error.
start:
  - node: node-1
  - deployment: maps/tiles
  - {log: maps/tiles, every: 1s, lines: [GET /tiles 200 8.412 ms - 148]}
at 1m:
  - log: maps/tiles
    every: 1s
    instead: true
    for: 90s
    lines: ["ERROR cannot draw the layer: the index is being rebuilt", GET /tiles 500 8.412 ms - 148]
at 3m40s:
  - log: maps/tiles
    every: 1s
    instead: true
    lines: ["ERROR style terrain has no palette", GET /tiles 500 8.412 ms - 148]
end: 5m
expect:
  incidents:
    - object: maps/tiles
      began: 55s..1m5s
      ended: 2m25s..2m35s
      evidence: "ERROR cannot draw the layer: the index is being rebuilt"
      stage: Resolved
    - {object: maps/tiles, began: 3m35s..3m45s, evidence: ERROR style terrain has no palette, stage: Broken}
  pages: [{object: maps/tiles, count: 2}]
  proposals: []
