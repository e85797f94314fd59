# A read-only root file system keeps Tomcat from starting. The old pods still serve.
# Propose to set it back, and show the stated reason.
start:
- {node: 'node-{1..2}'}
- {deployment: prod/invoices, replicas: 2}
- patch: Deployment/prod/invoices
  with:
    spec:
      template:
        spec:
          containers:
          - name: app
            image: registry.example.com/invoices:1.0
            ports:
            - {containerPort: 8080, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 8080}
              periodSeconds: 10
at 2m:
- patch: Deployment/prod/invoices
  with:
    metadata:
      annotations: {kubernetes.io/change-cause: 'SEC-440: harden all pods'}
    spec:
      template:
        spec:
          containers:
          - name: app
            image: registry.example.com/invoices:1.0
            ports:
            - {containerPort: 8080, protocol: TCP}
            readinessProbe:
              tcpSocket: {port: 8080}
              periodSeconds: 10
            securityContext: {readOnlyRootFilesystem: true}
- crash: prod/invoices
  revision: 2
  lines: ['org.springframework.boot.web.server.WebServerException: Unable to create tempDir. java.io.tmpdir is set to /tmp', 'Caused by: java.nio.file.FileSystemException: /tmp/tomcat.8080.4410392871: Read-only file system']
end: 5m
expect:
  incidents:
  - {object: prod/invoices, at: 2m..4m, text: SEC-440}
  proposals:
  - {object: prod/invoices, state: WaitingForApproval}
  pages: []
