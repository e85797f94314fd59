# One release changes the image and a support address. The new code throws.
# The first proposal restores the old image.
start:
- {node: 'node-{1..2}'}
- deployment: prod/profile
  replicas: 2
  env: {SUPPORT_EMAIL: help@example.com}
- log: prod/profile
  every: 1s
  lines: [POST /api/session 200 8.412 ms - 148]
at 3m:
- rollout: prod/profile
  image: registry.example.com/profile:1.1
  env: {SUPPORT_EMAIL: care@example.com}
- log: prod/profile
  every: 1s
  instead: true
  revision: 2
  lines: ['TypeError: user.roles.includes is not a function', '    at canEdit (/app/dist/profile.js:88:23)', POST /api/session 500 8.412 ms - 148]
end: 6m30s
expect:
  incidents:
  - {object: prod/profile, at: 3m..6m}
  proposals:
  - {object: prod/profile, actions: RollbackDeployment, state: WaitingForApproval}
  pages:
  - {object: prod/profile}
