# The same failure pages in a namespace that is not named after a pull request.
start:
  - node: node-1
at 30s:
  - deployment: shop-pr-17/web, shop/web
  - fail-pull: shop-pr-17/web, shop/web
end: 1m
expect:
  incidents: [{object: shop-pr-17/web, severity: high}, {object: shop/web, severity: critical}]
  pages: [{object: shop/web}]
  proposals: []
