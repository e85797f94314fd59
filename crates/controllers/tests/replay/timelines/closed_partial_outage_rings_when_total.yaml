# The team closes the incident of one crashing pod. Then the other pod crashes too.
invariants: [pager]
start:
  - node: node-1
  - {deployment: shop/cart, replicas: 2}
at 5s:
  - {crash: shop/cart, pod: 1, for: 2m, lines: ["panic: there is no plan"]}
at 40s:
  - {person: shop/cart, does: resolve, rights: shop}
at 1m45s:
  - {crash: shop/cart, for: 200s, lines: ["panic: there is no plan"]}
end: 30m
