# The last measurement before the crash was perfect.
start:
  - node: node-1
  - deployment: shop/web
  - {metric: shop/web, success_ratio: 1, requests_per_second: 20}
at 2m:
  - {crash: shop/web, lines: ["panic: assignment to entry in nil map"]}
end: 2m30s
expect:
  incidents: [{object: shop/web}]
  pages: [{object: shop/web, text: '"impact":"0 of 1 replicas ready'}]
  proposals: []
  messages: [{event: opened, without: "100 %"}]
