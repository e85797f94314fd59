//! The problems of the installation.

use crate::{
    components::{data::notice::settings_notice, text::format::format_count},
    tr, tr_format,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    warning::{Warning, WarningKind},
};

pub(super) fn notices(warnings: List<Warning>) -> AnyView {
    warnings.items.iter().map(notice).collect_view().into_any()
}

fn notice(warning: &Warning) -> AnyView {
    settings_notice("notice bad", &text(warning), section(warning))
}

pub(crate) fn text(warning: &Warning) -> String {
    let start = match &warning.usage {
        Some(usage) => {
            tr_format!(
                "{} custom resources use about {} MiB; the default quota of etcd is 2 GiB.",
                format_count(usage.objects),
                format_count(usage.bytes >> 20)
            ) + " "
        }
        None if warning.pod.is_empty() => String::new(),
        None => format!("{}: ", warning.pod),
    };
    start + tr(&warning.message)
}

/// Returns the id of the section of the settings that a warning concerns.
pub(crate) fn section(warning: &Warning) -> &'static str {
    match warning.kind {
        WarningKind::Storage => "retention",
        WarningKind::Controller => "controllers",
        WarningKind::Namespace => "cluster",
        WarningKind::Records | WarningKind::Channel => "notifications",
        WarningKind::Alerts => "alerts",
        WarningKind::Access => "access",
    }
}
