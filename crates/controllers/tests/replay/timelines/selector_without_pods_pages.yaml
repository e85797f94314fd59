# A mistake in the selector takes all pods from a Service.
start:
  - node: node-{1..3}
  - {deployment: shop/blue, replicas: 2}
at 30s:
  - {patch: Service/shop/blue, with: {spec: {selector: {app: bleu}}}}
end: 2m40s
expect:
  incidents:
    - {object: shop/blue, severity: critical}
  pages:
    - {object: shop/blue, at: 30s..2m30s}
  proposals:
    - {object: shop/blue}
  verdicts:
    - {object: shop/blue, kind: Service, state: Failed}
