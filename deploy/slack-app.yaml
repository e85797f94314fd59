# The manifest of the Slack app: docs/how-to/slack.md. Each cluster needs its own app.
display_information:
  name: Opsdeck
  description: Reports incidents in Kubernetes, and asks for the approval of their fixes.
features:
  bot_user:
    display_name: Opsdeck
    always_online: false
oauth_config:
  scopes:
    bot:
      - chat:write
settings:
  interactivity:
    is_enabled: true
  socket_mode_enabled: true
  org_deploy_enabled: false
  # Opsdeck does not refresh tokens that expire.
  token_rotation_enabled: false
