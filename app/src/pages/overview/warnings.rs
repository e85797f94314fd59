//! The problems of the installation.

use crate::{
    components::{
        field::{count, list, text},
        format::format_count,
        notice::settings_notice,
    },
    tr, tr_format,
};
use leptos::prelude::*;
use serde_json::Value;

const MEBIBYTE: u64 = 1024 * 1024;

/// Takes the response of `/warnings`.
pub(super) fn notices(warnings: &Value) -> AnyView {
    list(warnings, "/items").iter().map(notice).collect_view().into_any()
}

fn notice(warning: &Value) -> AnyView {
    let message = tr(text(warning, "/message"));
    if text(warning, "/type") == "storage" {
        let usage = tr_format!(
            "{} custom resources use about {} MiB; the default quota of etcd is 2 GiB.",
            format_count(count(warning, "/usage/objects")),
            format_count(count(warning, "/usage/bytes") / MEBIBYTE)
        );
        return settings_notice("notice bad", &format!("{usage} {message}"), "retention");
    }
    let message = match text(warning, "/pod") {
        "" => message.to_owned(),
        pod => format!("{pod}: {message}"),
    };
    let section = match text(warning, "/type") {
        "controller" => "controllers",
        "namespace" => "cluster",
        "records" => "notifications",
        _ => "access",
    };
    settings_notice("notice bad", &message, section)
}
