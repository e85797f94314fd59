start:
  - node: node-1
  - deployment: shop/web
at 10s:
  - {crash: shop/web, lines: ["panic: assignment to entry in nil map"]}
at 40s:
  - patch: Issue/shop/web
    with:
      metadata:
        annotations:
          aiops.chatcli.io/comments: '[{"by":"mira","at":"2026-09-23T12:00:40Z","text":"I am on it"}]'
          opsdeck.io/correction: '{"by":"mira","at":"2026-09-23T12:00:40Z","cause":"Licence expired"}'
at 50s:
  - {patch: Issue/shop/web, with: {metadata: {annotations: {aiops.chatcli.io/acknowledged: "true"}}}}
end: 1m
expect:
  incidents: [{object: shop/web}]
  pages: [{object: shop/web, at: 10s..39s}]
  proposals: []
  messages:
    - {event: opened}
    - {event: commented, text: I am on it}
    - {event: corrected, text: Licence expired}
    - {event: acknowledged, text: Licence expired. Corrected by mira.}
