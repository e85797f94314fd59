//! Encrypts the parts of records that name other namespaces, because a tenant can read the
//! annotations of its Issue and its AIInsight with kubectl.

use crate::storage::{cipher::Cipher, stored::keys};
use opsdeck_resources::StringMap;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The members of `spread` that name namespaces, workloads and owners.
const NAMES: [&str; 3] = ["namespaces", "owners", "outages"];
/// The maps of the deliveries that are about affected teams, or the alerts of other incidents.
const FOREIGN_MAPS: [&str; 5] = ["notices", "noticeLevels", "pagers", "groups", "scopes"];
/// The maps of the deliveries in which any channel can be a key.
const CHANNEL_MAPS: [&str; 2] = ["references", "summaries"];
const SEALED: &str = "sealed";
/// The member of the impact with the rights of the people who have responded, and its sealed form.
const RESPONSES: &str = "responses";
const SEALED_RESPONSES: &str = "sealedResponses";

/// The members of a report with the stored logs, and the sealed ones of other namespaces.
const LOG: &str = "log";
const FURTHER_LOGS: &str = "furtherLogs";
const SEALED_LOGS: &str = "sealedLogs";
/// The field of a report's members, and its sealed values for other namespaces, by position.
const CAUSE: &str = "cause";
const SEALED_CAUSES: &str = "sealedCauses";

/// Returns the new text of a record, or None if the record stays as it is.
type Conversion = fn(&str, &Cipher) -> Option<String>;

/// The part of the deliveries that is about affected teams, or has the key of an alert.
#[derive(Default, Deserialize, Serialize)]
struct Notices {
    /// By position among all entries.
    entries: BTreeMap<usize, Value>,
    maps: BTreeMap<String, Map<String, Value>>,
}

pub(super) fn seal(annotations: &mut StringMap, cipher: &Cipher) {
    convert(annotations, keys::IMPACT, seal_impact, cipher);
    convert(annotations, keys::IMPACT, seal_responses, cipher);
    convert(annotations, keys::DELIVERIES, seal_notices, cipher);
}

pub(super) fn open(annotations: &mut StringMap, cipher: &Cipher) {
    convert(annotations, keys::IMPACT, open_impact, cipher);
    convert(annotations, keys::IMPACT, open_responses, cipher);
    convert(annotations, keys::DELIVERIES, open_notices, cipher);
}

/// Returns a report without the plain logs and causes of namespaces other than `home`, or None if
/// it has none. Without a cipher, they are dropped.
pub(super) fn seal_report(report: &str, home: &str, cipher: Option<&Cipher>) -> Option<String> {
    let mut report: Map<String, Value> = serde_json::from_str(report).ok()?;
    let (own, foreign): (Vec<_>, Vec<_>) = take_logs(&mut report)
        .into_iter()
        .partition(|log| log["namespace"] == home);
    let mut causes = BTreeMap::new();
    for (position, member) in members(&mut report).enumerate() {
        if member.get("resource").is_some_and(|it| it["namespace"] != home) {
            causes.extend(member.remove(CAUSE).map(|cause| (position, cause)));
        }
    }
    if foreign.is_empty() && causes.is_empty() {
        return None;
    }
    put_logs(&mut report, own);
    if let Some(cipher) = cipher {
        if !foreign.is_empty() {
            report.insert(SEALED_LOGS.into(), cipher.encrypt(SEALED_LOGS, &foreign).into());
        }
        if !causes.is_empty() {
            report.insert(SEALED_CAUSES.into(), cipher.encrypt(SEALED_CAUSES, &causes).into());
        }
    }
    Some(Value::Object(report).to_string())
}

/// Logs and causes under another key are dropped.
pub(super) fn open_report(report: &str, cipher: &Cipher) -> Option<String> {
    // Most reports have nothing of other namespaces, and are not parsed.
    if !report.contains(SEALED_LOGS) && !report.contains(SEALED_CAUSES) {
        return None;
    }
    let mut report: Map<String, Value> = serde_json::from_str(report).ok()?;
    let [sealed_logs, sealed_causes] = [SEALED_LOGS, SEALED_CAUSES].map(|name| report.remove(name));
    sealed_logs.as_ref().or(sealed_causes.as_ref())?;
    let mut logs = take_logs(&mut report);
    let foreign = sealed_logs.and_then(|text| cipher.decrypt::<Vec<Value>>(SEALED_LOGS, text.as_str()?));
    logs.extend(foreign.unwrap_or_default());
    put_logs(&mut report, logs);
    let causes = sealed_causes.and_then(|text| cipher.decrypt(SEALED_CAUSES, text.as_str()?));
    let mut causes: BTreeMap<usize, Value> = causes.unwrap_or_default();
    for (position, member) in members(&mut report).enumerate() {
        member.extend(causes.remove(&position).map(|cause| (CAUSE.to_owned(), cause)));
    }
    Some(Value::Object(report).to_string())
}

fn members(report: &mut Map<String, Value>) -> impl Iterator<Item = &mut Map<String, Value>> {
    let members = report.get_mut("members").and_then(Value::as_array_mut);
    members.into_iter().flatten().filter_map(Value::as_object_mut)
}

fn take_logs(report: &mut Map<String, Value>) -> Vec<Value> {
    let mut logs: Vec<_> = report.remove(LOG).into_iter().filter(Value::is_object).collect();
    if let Some(Value::Array(further)) = report.remove(FURTHER_LOGS) {
        logs.extend(further);
    }
    logs
}

fn put_logs(report: &mut Map<String, Value>, logs: Vec<Value>) {
    let mut logs = logs.into_iter();
    report.insert(LOG.into(), logs.next().into());
    if logs.len() > 0 {
        report.insert(FURTHER_LOGS.into(), logs.collect());
    }
}

fn convert(annotations: &mut StringMap, key: &str, conversion: Conversion, cipher: &Cipher) {
    if let Some(record) = annotations.get_mut(key)
        && let Some(converted) = conversion(record, cipher)
    {
        *record = converted;
    }
}

fn seal_impact(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Value = serde_json::from_str(record).ok()?;
    let spread = record.get_mut("spread")?.as_object_mut()?;
    let mut names = Map::from_iter(NAMES.iter().filter_map(|name| spread.remove_entry(*name)));
    names.retain(|_, value| value.as_object().is_some_and(|it| !it.is_empty()));
    if names.is_empty() {
        return None;
    }
    spread.insert(SEALED.into(), cipher.encrypt(SEALED, &names).into());
    Some(record.to_string())
}

/// Names under another key are dropped, and the next diagnosis finds them again.
fn open_impact(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Value = serde_json::from_str(record).ok()?;
    let spread = record.get_mut("spread")?.as_object_mut()?;
    let sealed = spread.remove(SEALED)?;
    // A replica that cannot read the key stores newer names beside the sealed ones.
    if !spread.contains_key(NAMES[0]) {
        let names: Option<Map<String, Value>> = cipher.decrypt(SEALED, sealed.as_str()?);
        spread.extend(names.unwrap_or_default());
    }
    Some(record.to_string())
}

fn seal_responses(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Map<String, Value> = serde_json::from_str(record).ok()?;
    let responses = record.remove(RESPONSES)?;
    record.insert(SEALED_RESPONSES.into(), cipher.encrypt(RESPONSES, &responses).into());
    Some(Value::Object(record).to_string())
}

/// Values under another key are dropped, so those responses have the rights of kubectl.
fn open_responses(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Map<String, Value> = serde_json::from_str(record).ok()?;
    let sealed = record.remove(SEALED_RESPONSES)?;
    let responses: Option<Value> = cipher.decrypt(RESPONSES, sealed.as_str()?);
    record.extend(responses.map(|responses| (RESPONSES.to_owned(), responses)));
    Some(Value::Object(record).to_string())
}

fn seal_notices(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Map<String, Value> = serde_json::from_str(record).ok()?;
    let mut notices = Notices::default();
    let followers = record.get("followers").and_then(Value::as_array).into_iter().flatten();
    let mut own_channels: BTreeSet<_> = followers.filter_map(Value::as_str).map(str::to_owned).collect();
    let entries = record.get_mut("deliveries")?.as_array_mut()?;
    for (position, entry) in std::mem::take(entries).into_iter().enumerate() {
        if entry["isNotice"] == true || entry["alert"]["incident"].is_object() {
            notices.entries.insert(position, entry);
        } else {
            own_channels.extend(entry["channel"].as_str().map(str::to_owned));
            entries.push(entry);
        }
    }
    for name in FOREIGN_MAPS.into_iter().chain(CHANNEL_MAPS) {
        let Some(Value::Object(map)) = record.get_mut(name) else {
            continue;
        };
        let is_own = |(key, _): &(String, Value)| CHANNEL_MAPS.contains(&name) && own_channels.contains(key);
        let (own, others): (Map<_, _>, Map<_, _>) = std::mem::take(map).into_iter().partition(is_own);
        *map = own;
        if !others.is_empty() {
            notices.maps.insert(name.to_owned(), others);
        }
    }
    if notices.entries.is_empty() && notices.maps.is_empty() {
        return None;
    }
    record.insert(SEALED.into(), cipher.encrypt(keys::DELIVERIES, &notices).into());
    Some(Value::Object(record).to_string())
}

/// Notices under another key are dropped, so those of an open incident are sent once more.
fn open_notices(record: &str, cipher: &Cipher) -> Option<String> {
    // Most records have no notices, and are not parsed.
    if !record.contains(SEALED) {
        return None;
    }
    let mut record: Map<String, Value> = serde_json::from_str(record).ok()?;
    let sealed = record.remove(SEALED)?;
    let notices: Notices = cipher.decrypt(keys::DELIVERIES, sealed.as_str()?).unwrap_or_default();
    // A replica that cannot read the key stores newer notices beside the sealed ones.
    let entries = record.get_mut("deliveries")?.as_array_mut()?;
    for (position, entry) in notices.entries {
        if entries.iter().all(|other| other["id"] != entry["id"]) {
            entries.insert(position.min(entries.len()), entry);
        }
    }
    for (name, members) in notices.maps {
        let map = record.entry(name).or_insert_with(|| json!({})).as_object_mut()?;
        for (key, value) in members {
            map.entry(key).or_insert(value);
        }
    }
    Some(Value::Object(record).to_string())
}
