start:
  - node: node-1
  - {deployment: shop/images, replicas: 1}
  - {patch: Deployment/shop/images, with: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}
  - {log: shop/images, every: 1s, lines: [POST /resize 200 8.412 ms - 148]}
at 1m:
  - log: shop/images
    every: 1s
    instead: true
    revision: 1
    lines: ["Error: EMFILE: too many open files", POST /resize 500 8.412 ms - 148]
end: 3m
expect:
  incidents: [{object: shop/images, text: stops all pods before a new one is ready}]
  proposals: []
  pages: [{object: shop/images}]
