apiVersion: argoproj.io/v1
kind: Workflow
metadata:
  name: export-1767261600
  namespace: shop
  ownerReferences: [{name: export, kind: CronWorkflow, apiVersion: argoproj.io/v1, controller: true, uid: a}]
status: {phase: Failed}
