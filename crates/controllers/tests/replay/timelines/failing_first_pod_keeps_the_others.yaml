start:
  - node: node-1
  - {deployment: shop/images, replicas: 2}
  - {log: shop/images, every: 1s, lines: [POST /resize 200 8.412 ms - 148]}
at 1m:
  - {log: shop/images, every: 1s, instead: true, lines: ["Error: EMFILE: too many open files", POST /resize 500 8.412 ms - 148]}
at 2m:
  - approve: shop/images
end: 4m
expect:
  incidents: [{object: shop/images, resolved: never}]
  proposals: [{object: shop/images, state: Failed, text: the other pods stay}]
  pages: [{object: shop/images}, {text: Fix failed, at: 2m15s..3m}]
