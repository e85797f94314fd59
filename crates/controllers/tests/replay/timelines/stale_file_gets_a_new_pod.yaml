# A run has left a file in an emptyDir, on which each later run of the container fails.
start:
  - node: node-1
  - {deployment: shop/api, replicas: 1}
  - patch: Deployment/shop/api
    with:
      spec:
        template:
          spec:
            volumes: [{name: state, emptyDir: {}}]
            containers: [{name: app, image: registry.example.com/api:1.0, volumeMounts: [{name: state, mountPath: /state}]}]
at 30s:
  - {crash: shop/api, lines: ["FATAL /state/server.pid exists already"]}
end: 2m
expect:
  incidents:
    - {object: shop/api}
  proposals:
    - {object: shop/api, actions: DeletePod}
  pages:
    - {object: shop/api}
