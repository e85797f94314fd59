//! The trackers for issues, and the links to other tools.

use crate::{components::text::copy::with_code, tr, view};
use leptos::prelude::*;

pub(super) const SECTION: &str = "links";

pub(super) fn section() -> AnyView {
    view! {
        <p>{with_code(tr("“Open issue” uses GitHub, GitLab or Gitea. Allow repositories with `gitops.issues` in the chart, and set each workload's repository in its `opsdeck.io/repository` annotation."))}</p>
        <p>{with_code(tr("Incidents and workloads can link to Grafana, Argo CD or a log store. Set `links` in the chart, or `--links`."))}</p>
    }
}
