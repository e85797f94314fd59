# A service puts tasks into a queue and waits for their results. It never calls the worker, whose
# release crashes. The broker is healthy.
start:
  - {node: "pool-a-{1..2}"}
  - {deployment: invoices/rabbit, image: "rabbitmq:4.1"}
  - {deployment: "invoices/frontdesk, invoices/pdf-maker", env: {CELERY_BROKER_URL: "amqp://rabbit:8080//"}}
  - {delete: Service/invoices/pdf-maker}
  - {patch: Deployment/invoices/pdf-maker, with: {spec: {strategy: {type: Recreate}}}}
  - {log: invoices/frontdesk, every: 1s, lines: ['10.8.0.1 - - "POST /invoices HTTP/1.1" 201 512']}
at 30s:
  - {rollout: invoices/pdf-maker, image: "registry.example.com/pdf-maker:2.0"}
  - {crash: invoices/pdf-maker, revision: 2, lines: ["ModuleNotFoundError: No module named 'weasyprint'"]}
at 40s:
  - log: invoices/frontdesk
    every: 1s
    instead: true
    lines:
      - "celery.exceptions.TimeoutError: The operation timed out."
      - '10.8.0.1 - - "POST /invoices HTTP/1.1" 504 87'
end: 2m
expect:
  incidents:
    - {object: invoices/pdf-maker}
    - {object: invoices/frontdesk, text: "pdf-maker is failing too, and may be related"}
  pages:
    - {object: invoices/pdf-maker, at: 30s..2m30s}
    - {object: invoices/frontdesk}
  proposals:
    - {object: invoices/pdf-maker, actions: RollbackDeployment}
    - {object: invoices/pdf-maker, actions: RevertField}
