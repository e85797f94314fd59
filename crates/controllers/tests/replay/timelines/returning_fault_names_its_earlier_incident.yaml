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
at 20m:
  - log: maps/tiles
    every: 1s
    instead: true
    lines: ["ERROR cannot draw the layer: the index is being rebuilt", GET /tiles 500 8.412 ms - 148]
end: 21m20s
expect:
  incidents:
    - {object: maps/tiles, began: 55s..1m5s, stage: Resolved}
    - {object: maps/tiles, began: 19m55s..20m5s, stage: Broken}
  pages: [{object: maps/tiles, count: 2}]
  proposals: []
  messages:
    - {event: opened, at: 20m..22m, text: The same fault was in the earlier incident tiles-requests-fail-}
    - {event: opened, without: The same fault}
    - {event: resolved}
