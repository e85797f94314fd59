start:
  - node: node-1
  - deployment: shop/ledger, shop/mailer
at 30s:
  - {rollout: shop/mailer, env: {BANNER: winter}}
at 1m:
  - crash: shop/ledger
end: 1m30s
expect:
  incidents: [{object: shop/ledger}]
  pages: [{object: shop/ledger, text: '"also changed in shop":"Deployment mailer: container app: variable BANNER'}]
  proposals: []
  messages: [{event: opened, text: 'changes: [] others: ["Deployment mailer: '}]
