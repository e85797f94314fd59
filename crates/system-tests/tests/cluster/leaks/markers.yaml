# The places whose markers an exit must show. Otherwise the search there would prove nothing.
shown:
  api admin: &operator
    [env, env-url, args, old-revision, template-annotation, workload-annotation, service-annotation, pod-annotation,
     namespace-annotation, config, old-config, config-url, config-file, config-pair, secret, custom-resource,
     custom-pair, custom-status, event, termination, log, log-url, log-json, frame, job, one-off-pod, helm-description,
     code, old-code, commit, call, terraform, chart-secret, alert, runbook]
  api operator: *operator
  api team: *operator
  api agent: [env, args, old-revision, workload-annotation, config, event, termination, log, alert, one-off-log]
  api viewer: [env, args, old-revision, workload-annotation, config, event, termination, log, frame, alert]
  download admin: [log]
  page admin: &page [env, args, old-revision, workload-annotation, config, event, termination, log]
  page operator: *page
  page team: *page
  page agent: *page
  page viewer: *page
  mcp admin: &tools
    [env, args, old-revision, workload-annotation, service-annotation, config, config-pair, custom-resource,
     custom-pair, event, termination, log, job, one-off-pod, helm-description, code, commit, call, terraform,
     chart-secret]
  mcp operator: *tools
  mcp team: *tools
  mcp agent: *tools
  mcp viewer: *page
  model: *tools
  channel SlackWebhook: &channel [log, alert]
  channel SlackApi: *channel
  channel Teams: *channel
  channel PagerDuty: *channel
  channel Opsgenie: *channel
  channel Webhook: *channel
  channel Chat(Mattermost): *channel
  recording: [env, args, old-revision, event, termination, log, job, job-log, one-off-pod, one-off-log]
  diagnose: [env, event, termination, log]
  backup: [log, frame, alert, runbook]
  log: [env]

# The places whose markers an exit must not show. A remark on the fix quotes these logs.
withheld:
  api viewer: &runs [job-log, one-off-log, code]
  download viewer: *runs
  page viewer: *runs
  mcp viewer: *runs
  stream viewer: *runs

# Opsdeck may hide these places as a whole.
hidden:
  [admin-key, operator-key, agent-key, viewer-key, alerts-key, team-key, channel-key, model-key, git-token, pgpass,
   password-file, helm-values, old-helm-values, helm-manifest, old-helm-manifest, helm-secret, alert-label, alert-url]
