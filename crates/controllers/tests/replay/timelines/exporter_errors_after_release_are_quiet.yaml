# After a release, the trace exporter logs errors steadily. All requests succeed.
# Report nothing.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/quotes, replicas: 2}
- log: prod/quotes
  every: 500ms
  lines: ['INFO:     10.244.1.17:48212 - "POST /v1/quotes HTTP/1.1" 200 OK']
at 2m:
- {rollout: prod/quotes, image: 'registry.example.com/quotes:1.1'}
- log: prod/quotes
  every: 5s
  revision: 2
  lines: ['ERROR:opentelemetry.exporter.otlp.proto.grpc.exporter:Failed to export traces to otlp.example.com:4317, error code: StatusCode.UNAVAILABLE']
end: 7m
expect:
  incidents: []
  proposals: []
  pages: []
