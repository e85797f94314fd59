start:
  - node: node-1
  - {deployment: shop/images, replicas: 2}
  - {log: shop/images, every: 1s, lines: [POST /resize 200 8.412 ms - 148]}
at 1m:
  - {log: shop/images, every: 1s, instead: true, lines: ["Error: EMFILE: too many open files", POST /resize 500 8.412 ms - 148]}
at 2m:
  - approve: shop/images
at 2m3s:
  - recover: shop/images
end: 7m
expect:
  incidents: [{object: shop/images, resolved: 3m..7m}]
  proposals: [{object: shop/images, state: Fixed, text: symptom}]
  pages: [{object: shop/images}]
