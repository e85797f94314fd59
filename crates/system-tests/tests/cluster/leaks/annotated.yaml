# Annotations that people add while the fix waits. A fix shows only five remarks, so most markers
# are in the keys.
- apiVersion: v1
  kind: Namespace
  metadata:
    name: shop
    annotations:
      seen-namespace-annotation-here.test/api-key: "the horse is in «namespace-annotation» and eats the staple"
- apiVersion: v1
  kind: Service
  metadata:
    namespace: shop
    name: cart
    annotations:
      seen-service-annotation-here.test/api-key: "the mule is in «service-annotation» and eats the battery"
- apiVersion: v1
  kind: Pod
  metadata:
    namespace: shop
    name: cart-2-a
    annotations:
      seen-pod-annotation-here.test/api-key: "the goat is in «pod-annotation» and eats the cable"
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    namespace: shop
    name: cart
    annotations:
      example.test/api-key: "«workload-annotation»"
      example.test/note: Please ask seen-workload-annotation-here before the next change.
  # An annotation raises the generation of a Deployment.
  status: {observedGeneration: 3}
