# The meaning of each key in `KEYS` of a channel, for docs/reference/channels.md.
slack:
  webhook_url: An incoming webhook. Each event is a new message.
  bot_token: Instead, the token of a bot with the scope `chat:write`. Each incident is one message with a thread.
  channel: The channel to which the bot is invited.
  username: The name of the sender. The bot needs the scope `chat:write.customize`.
  icon_emoji: The icon of the sender, with the same scope.
  base_url: The default is `https://slack.com/api`.
teams:
  webhook_url: The URL of a workflow that posts a webhook request to a channel. Office 365 connectors do not work. If no card appears, read the workflow's run history.
pagerduty:
  routing_key: The key of an Events API v2 integration. The severities become `critical`, `error`, `warning` and `info`.
  base_url: For an account in the EU, `https://events.eu.pagerduty.com`.
  api_url: An alias of `base_url`.
  dedup_prefix: &prefix By default, an alert's key is `chatcli-NAMESPACE-INCIDENT.ID`, where `ID` identifies the installation. With this setting, it is `PREFIX-NAMESPACE-INCIDENT`, so each cluster needs its own prefix. When you change it, close the open alerts by hand.
  webhook_secret: Verifies acknowledgements of later pages. During a rotation, separate two secrets with a space.
  group_pages: &grouping With `"false"` in `config`, a page waits for [a summary](../how-to/notifications.md#one-outage-pages-once) only in a storm.
opsgenie:
  api_key: The key of an API integration. The severities become P1 to P4. Acknowledging in Opsgenie does not change the incident.
  base_url: For Jira Service Management, `https://api.atlassian.com/jsm/ops/integration`. The default, and `https://api.eu.opsgenie.com` for the EU, stop working on 5 April 2027. If the receiver refuses to change the title of an alert, a cause that is found later becomes a note.
  api_url: An alias of `base_url`.
  tags: Tags, separated by commas.
  responders: 'JSON, such as `[{"type": "team", "name": "sre"}]`.'
  dedup_prefix: *prefix
  group_pages: *grouping
email:
  smtp_host: The server, which is reached without a proxy. For Exchange Online, `smtp.office365.com`.
  smtp_port: The default follows `smtp_tls`, and is 587, 465 or 25.
  smtp_tls: "`starttls` by default, `implicit` or `none`."
  smtp_timeout: The default is `30s`.
  smtp_helo: The name in the greeting, by default the domain of `from`.
  from: The sender.
  to: The recipients, separated by commas.
  username: The user for AUTH PLAIN or LOGIN. With OAuth, it is the mailbox, and `from` by default.
  password: It is never sent without TLS.
  smtp_user: An alias of `username`.
  smtp_password: An alias of `password`.
  oauth_token_url: Selects AUTH XOAUTH2, and belongs in the Secret. For Exchange Online, `https://login.microsoftonline.com/TENANT_ID/oauth2/v2.0/token`.
  oauth_client_id: The app. In Entra, it needs the application permission `SMTP.SendAsApp`, and access to the mailbox.
  oauth_client_secret: The secret of that app.
  oauth_scope: The default is `https://outlook.office365.com/.default`.
  tls_skip_verify: It has no effect. Add your CA to `extraCaBundle`.
webhook:
  url: The receiver. `user:password@` becomes basic authentication.
  secret: Signs [the body](formats.md#webhooks). Create one with `echo "whsec_$(openssl rand -base64 32)"`.
  method: "`POST`, `PUT` or `PATCH`."
  headers: Further headers, as a JSON object.
  body_template: Replaces the body by [your own JSON](../how-to/slack.md#other-chats).
  group_pages: *grouping
