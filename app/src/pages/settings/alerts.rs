//! The configuration with which Alertmanager and Grafana send their alerts to this server.

use super::{Installation, add_key_command, fact, public_url};
use crate::{
    base::client::API_ROOT,
    components::text::copy::{Command, with_code},
    tr, view,
};
use leptos::prelude::*;

pub(super) fn section() -> AnyView {
    let url = public_url(&format!("{API_ROOT}/alerts"));
    let service = Installation::current()
        .service_url
        .map(|url| format!("{url}{API_ROOT}/alerts"));
    view! {
        <p>{tr("An alert joins the open incident of its workload, or opens an incident that resolves with the alert.")}</p>
        <h3>{tr("1. Create a key that can only send alerts")}</h3>
        <Command text=add_key_command("alerts", "alertmanager") />
        <h3>{tr("2. Add a receiver to Alertmanager")}</h3>
        <Command text=alertmanager(&url) />
        <p class="dim">
            {with_code(tr("Replace `KEY`, and merge this into your configuration."))}
        </p>
        <h3>{tr("Or add a contact point to Grafana")}</h3>
        <dl class="facts">
            {fact("Integration", "Webhook")}
            {fact("URL", view! { <code>{url}</code> })}
            {fact("Scheme", view! { <code>"Bearer"</code> <p>"Optional Webhook settings → Authorization Header"</p> })}
            {fact("Credentials", view! { <code>"KEY"</code> })}
        </dl>
        <p class="dim">
            {with_code(tr("Grafana can sign instead. Create the key with `--plain`, use it as the HMAC secret, and set the timestamp header to `X-Grafana-Alerting-Timestamp`."))}
        </p>
        <p class="dim">
            {with_code(tr("The sender must reach this URL. `--public-url` sets the URL that this page shows."))}
            {service.map(|url| view! { {tr(" Inside the cluster, use ")} <code>{url}</code> "." })}
        </p>
    }
}

fn alertmanager(url: &str) -> String {
    format!(
        "\
route:
  routes:
    - receiver: opsdeck
      continue: true
    # Your routes go here. The last one passes the rest to your default receiver.
    - {{}}
receivers:
  - name: opsdeck
    webhook_configs:
      - url: {url}
        send_resolved: true
        http_config:
          authorization:
            credentials: KEY"
    )
}
