# The workloads get the image one by one, and some write its name in another way.
start:
  - node: node-1
  - deployment: "team-{1..6}/api"
  - {patch: "Deployment/team-{1..6}/api", with: {spec: {strategy: {type: Recreate}}}}
at 10s:
  - {rollout: team-1/api, image: "nginx:9.9"}
  - {fail-pull: team-1/api, revision: 2}
at 40s:
  - {rollout: team-2/api, image: "docker.io/library/nginx:9.9"}
  - {fail-pull: team-2/api, revision: 2}
at 1m10s:
  - {rollout: team-3/api, image: "nginx:9.9"}
  - {fail-pull: team-3/api, revision: 2}
at 1m50s:
  - {rollout: team-4/api, image: "nginx:9.9"}
  - {fail-pull: team-4/api, revision: 2}
at 2m30s:
  - {rollout: team-5/api, image: "docker.io/nginx:9.9"}
  - {fail-pull: team-5/api, revision: 2}
at 3m10s:
  - {rollout: team-6/api, image: "nginx:9.9"}
  - {fail-pull: team-6/api, revision: 2}
end: 3m40s
expect:
  incidents: [{object: "team-1/api, team-2/api", count: 2, resolved: 1m10s..3m40s}, {cause: SharedChange, resolved: never}]
  pages: [{object: team-1/api}, {object: team-2/api}]
  proposals: [{actions: RollbackDeployment, state: WaitingForApproval, count: 6}]
