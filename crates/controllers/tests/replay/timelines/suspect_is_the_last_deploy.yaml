# Three deploys follow each other before any has proven itself. A restart comes between them.
start:
  - node: node-1
  - apply: {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: shop}, data: {mode: one}}
  - deployment: shop/api
  - patch: Deployment/shop/api
    with:
      spec:
        template:
          spec:
            containers: [{name: app, image: registry.example.com/api:1.0, envFrom: [{configMapRef: {name: settings}}]}]
at 1m:
  - {patch: ConfigMap/shop/settings, with: {data: {mode: two}}}
  - {patch: Deployment/shop/api, with: {spec: {template: {metadata: {annotations: {checksum: two}}}}}}
at 3m:
  - {patch: ConfigMap/shop/settings, with: {data: {mode: three}}}
  - {patch: Deployment/shop/api, with: {spec: {template: {metadata: {annotations: {checksum: three}}}}}}
at 3m30s:
  - {restart: opsdeck, journal: true}
at 5m:
  - {patch: ConfigMap/shop/settings, with: {data: {mode: broken}}}
  - {patch: Deployment/shop/api, with: {spec: {template: {metadata: {annotations: {checksum: four}}}}}}
  - {crash: shop/api, revision: 4, lines: ["panic: the mode broken is unknown"]}
end: 6m
expect:
  incidents:
    - {object: shop/api}
  proposals:
    - {object: shop/settings, actions: RevertField, text: 'value="three"'}
  pages: []
