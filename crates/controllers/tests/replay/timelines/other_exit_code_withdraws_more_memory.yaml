# The cause stays the same, but the evidence for more memory is gone.
start:
  - node: node-1
  - deployment: shop/checkout
  - patch: Deployment/shop/checkout
    with: {spec: {template: {spec: {containers: [{name: app, image: "checkout:1", resources: {limits: {memory: 256Mi}}}]}}}}
at 1m:
  - {crash: shop/checkout, exit: 137, for: 25s}
at 85s:
  - {crash: shop/checkout, lines: ["panic: assignment to entry in nil map"]}
end: 4m
expect:
  incidents: [{object: shop/checkout, cause: ApplicationCrash}]
  pages: [{object: shop/checkout}]
  proposals: [{object: shop/checkout, actions: AdjustResources, state: Withdrawn}]
