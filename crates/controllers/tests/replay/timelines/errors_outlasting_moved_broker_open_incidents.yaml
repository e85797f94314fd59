# A drain moves the only replica of a broker. In parcel, its new pod is ready but refuses the
# client. In depot, the client has an error of its own.
start:
  - node: node-{1..2}
  - {deployment: "parcel/nats, depot/nats", nodes: node-1, startup: 100s, image: "nats:2.11"}
  - {deployment: "parcel/notifier, depot/tracker", nodes: node-2, env: {NATS_URL: "nats://nats:8080"}}
at 20s:
  - {drain: node-1}
  - {log: parcel/notifier, every: 2s, lines: ["ERROR nats: dial tcp nats:8080: connect: connection refused"]}
at 1m:
  - {log: depot/tracker, every: 2s, lines: ["ERROR cannot render the template: KeyError: 'locale'"]}
end: 3m
expect:
  incidents:
    - {object: parcel/nats, cause: RequestsFail, at: 2m..2m45s, resolved: never}
    - {object: depot/tracker, cause: RequestsFail, at: 1m..2m30s, resolved: never}
  proposals:
    - {object: parcel/notifier, actions: RestartDeployment}
  pages: []
