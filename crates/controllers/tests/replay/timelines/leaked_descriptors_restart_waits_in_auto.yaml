# Ready, stateless pods have leaked their file descriptors. Nothing has changed.
# Offer to replace pods as a treatment of the symptom, but do not run that automatically.
mode: auto
start:
- {node: 'node-{1..2}'}
- {deployment: prod/thumbnails, replicas: 3}
- log: prod/thumbnails
  every: 1s
  lines: [POST /api/session 200 8.412 ms - 148]
at 3m:
- log: prod/thumbnails
  every: 1s
  instead: true
  lines: ['Error: EMFILE: too many open files, open ''/app/templates/frame.svg''', POST /api/session 500 8.412 ms - 148]
end: 8m
expect:
  incidents:
  - {object: prod/thumbnails, at: 3m..6m, resolved: never}
  proposals:
  - {object: prod/thumbnails, state: WaitingForApproval}
  pages:
  - {object: prod/thumbnails}
