# A chart renames its Deployment. The Service stays, and the new pods start for six minutes.
start:
  - {node: "pool-a-{1..2}"}
  - {deployment: maps/tiles, replicas: 2}
  - {deployment: maps/geocoder, replicas: 2, startup: 20s}
at 15s:
  - {rollout: maps/geocoder, image: "ghcr.io/acme/geocoder:3.3"}
at 25s:
  - {delete: Deployment/maps/tiles}
  - {deployment: maps/tiles-server, replicas: 2, startup: 6m}
  - {delete: Service/maps/tiles-server}
  - {patch: Service/maps/tiles, with: {spec: {selector: {app: tiles-server}}}}
end: 2m35s
expect:
  incidents:
    - {object: maps/tiles-server, severity: critical, text: no pod has these labels}
  pages:
    - {object: maps/tiles-server, at: 25s..2m25s}
  proposals: []
