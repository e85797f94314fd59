//! Remedies that give containers the requests and limits that their namespace demands.

use k8s_openapi::api::core::v1::Container;

use crate::{
    facts::{Index, Workload, managers::last_write, metadata::created},
    model::{Remedy, quantity, text::between},
    rules::{patch, services::containers},
};

/// A resource with its unit, and the request and the limit of a container whose use is not known.
const DEFAULTS: [(&str, &str, i64, i64); 2] = [("cpu", "m", 100, 500), ("memory", "Mi", 128, 512)];
/// Hardly a program runs with fewer millicores or mebibytes.
const MIN_AMOUNT: i64 = 16;

/// Parses an amount in the unit of [`DEFAULTS`].
fn parse(resource: &str, text: &str) -> Option<i64> {
    if resource == "cpu" {
        quantity::millicores(text)
    } else {
        Some(quantity::bytes(text)? >> 20)
    }
}

fn amount(container: &Container, side: &str, resource: &str) -> Option<i64> {
    let resources = container.resources.as_ref()?;
    let amounts = if side == "limits" {
        &resources.limits
    } else {
        &resources.requests
    };
    parse(resource, &amounts.as_ref()?.get(resource)?.0)
}

/// Returns the names under which a quota limits requests or limits.
fn quota_keys(side: &str, resource: &str) -> Vec<String> {
    let short = (side == "requests").then(|| resource.to_owned());
    short.into_iter().chain([format!("{side}.{resource}")]).collect()
}

/// Returns the wanted amount, or the share of one container in what the quotas have left.
fn affordable(index: &Index<'_>, workload: &Workload<'_>, side: &str, resource: &str, wanted: i64) -> Option<i64> {
    // A rollout runs one pod more than the replicas.
    let count = (i64::from(workload.desired) + 1) * i64::try_from(workload.spec()?.containers.len()).ok()?;
    let keys = quota_keys(side, resource);
    let rooms = keys
        .iter()
        .filter_map(|key| index.quota_room(&workload.resource.namespace, key, |text| parse(resource, text)));
    Some(rooms.map(|room| room / count.max(1)).fold(wanted, i64::min)).filter(|amount| *amount >= MIN_AMOUNT)
}

/// Reads `must specify limits.cpu for: app; memory for: app`.
pub(super) fn specify(index: &Index<'_>, workload: &Workload<'_>, message: &str) -> Option<Remedy> {
    let words: Vec<_> = message.split_once("must specify ")?.1.split([' ', ',', ';']).collect();
    let mut fields = Vec::new();
    for container in containers(workload.spec()?) {
        for (resource, unit, request, mut limit) in DEFAULTS {
            let is_demanded = |side| {
                quota_keys(side, resource)
                    .iter()
                    .any(|key| words.contains(&key.as_str()))
            };
            // A limit also serves as the request.
            if amount(container, "limits", resource).is_some() || !(is_demanded("limits") || is_demanded("requests")) {
                continue;
            }
            let mut set = |side: &str, amount: i64| {
                let path = format!("resources.{side}.{resource}");
                fields.push(patch::field(
                    workload,
                    &container.name,
                    &path,
                    format!("{amount}{unit}"),
                ));
            };
            let present = amount(container, "requests", resource);
            if is_demanded("limits") {
                limit = affordable(index, workload, "limits", resource, limit)?;
                set("limits", limit.max(present.unwrap_or(0)));
            }
            if present.is_none() {
                set(
                    "requests",
                    affordable(index, workload, "requests", resource, request.min(limit))?,
                );
            }
        }
    }
    patch::pod(
        workload,
        fields,
        "A quota demands these values. Adjust them to the real use when the pods run.",
    )
}

/// Reads `maximum memory usage per Container is 1Gi, but limit is 2Gi`.
pub(super) fn clamp(workload: &Workload<'_>, message: &str) -> Option<Remedy> {
    let mut fields = Vec::new();
    for (resource, ..) in DEFAULTS {
        for (end, beyond) in [
            ("minimum", std::cmp::Ordering::Less),
            ("maximum", std::cmp::Ordering::Greater),
        ] {
            let Some(text) = between(message, &format!("{end} {resource} usage per Container is "), ",") else {
                continue;
            };
            let bound = parse(resource, text)?;
            for container in containers(workload.spec()?) {
                let is_beyond =
                    |side: &&str| amount(container, side, resource).is_some_and(|it| it.cmp(&bound) == beyond);
                let paths = ["limits", "requests"]
                    .into_iter()
                    .filter(is_beyond)
                    .map(|side| format!("resources.{side}.{resource}"));
                fields.extend(paths.map(|path| patch::field(workload, &container.name, &path, text)));
            }
        }
    }
    patch::pod(
        workload,
        fields,
        "These are the closest values that the LimitRange allows.",
    )
}

/// Lowers a request that alone exceeds the amount `hard` of a quota, unless the quota came later.
pub(super) fn lower(index: &Index<'_>, workload: &Workload<'_>, key: &str, hard: &str) -> Option<Remedy> {
    let (resource, unit, request, _) = DEFAULTS
        .into_iter()
        .find(|row| row.0 == key.trim_start_matches("requests."))?;
    let quotas = index.cluster.resource_quotas.in_namespace(&workload.resource.namespace);
    let updates = quotas.filter_map(|quota| last_write("ResourceQuota", &quota.metadata).max(created(&quota.metadata)));
    if updates.max()? > created(workload.metadata?)? {
        return None;
    }
    let (hard, lower) = (
        parse(resource, hard)?,
        affordable(index, workload, "requests", resource, request)?,
    );
    let large = containers(workload.spec()?).filter(|container| amount(container, "requests", resource) > Some(hard));
    let path = format!("resources.requests.{resource}");
    let fields = large.map(|container| patch::field(workload, &container.name, &path, format!("{lower}{unit}")));
    patch::pod(
        workload,
        fields,
        "The request of one pod is larger than the whole quota.",
    )
}
