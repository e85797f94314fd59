# Meilisearch got a new master key without a stated reason. catalog still sends the old one.
# Name the change, and advise giving catalog the key. Do not return to the old key.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/meili, replicas: 1}
- patch: Deployment/prod/meili
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: getmeili/meilisearch:v1.9
            ports:
            - {containerPort: 7700, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 7700}
              periodSeconds: 10
            env:
            - {name: MEILI_MASTER_KEY, value: example-key-of-march}
- patch: Service/prod/meili
  with:
    spec:
      ports:
      - {port: 7700, targetPort: 7700, protocol: TCP}
- deployment: prod/catalog
  replicas: 2
  env: {MEILI_URL: 'http://meili:7700', MEILI_KEY: example-key-of-march}
- log: prod/catalog
  every: 1s
  lines: [POST /api/session 200 8.412 ms - 148]
at 3m:
- rollout: prod/meili
  env: {MEILI_MASTER_KEY: example-key-of-september}
at 3m8s:
- log: prod/catalog
  every: 1s
  instead: true
  lines: ['MeiliSearchApiError: The provided API key is invalid.', '    at httpResponseErrorHandler (/app/node_modules/meilisearch/dist/bundles/meilisearch.cjs.js:162:19)', POST /api/session 500 8.412 ms - 148]
end: 7m
expect:
  incidents:
  - {object: 'prod/catalog, prod/meili', at: 3m..6m, text: MEILI_MASTER_KEY, resolved: never}
  proposals: []
  pages:
  - {object: 'prod/catalog, prod/meili'}
