kind: Pod
metadata: {name: migrate, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}
status: {containerStatuses: [{name: app, state: {terminated: {exitCode: 2}}}], phase: Failed}
