//! The findings of the diagnosis, as they may be shown and stored.

use super::{basis, errors};
use crate::{
    formats::text::{clean, printable, shorten},
    masking::{self, Credentials},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    diagnosis::{Basis, DiagnosisStatus, ErrorHint, NamespaceCounts},
};
use opsdeck_diagnosis::{Change, Cluster, Diagnosis, Finding, Hint, ResourceRef, diagnose};
use opsdeck_remediation::actions::is_own_configuration;
use opsdeck_resources::moment;

use std::{collections::BTreeMap, sync::Arc};

const MAX_REASON_CHARS: usize = 200;

/// Diagnoses a cluster. The findings are free of credentials, control characters and unsafe
/// commands.
///
/// Commands can contain text from events, which any user of the cluster may have written.
pub fn find_problems(cluster: &Cluster, now: Timestamp) -> Diagnosis {
    sanitized(diagnose(cluster, now), cluster)
}

/// Returns a diagnosis of a cluster as [`find_problems`] does.
pub fn sanitized(mut diagnosis: Diagnosis, cluster: &Cluster) -> Diagnosis {
    let findings = diagnosis.findings.iter_mut().chain(&mut diagnosis.unsettled);
    let mut sets = BTreeMap::new();
    let mut credentials_of =
        |name: &str| Arc::clone(sets.entry(name.to_owned()).or_insert_with(|| cluster.credentials(name)));
    findings.for_each(|finding| sanitize(finding, &mut credentials_of));
    list_changes_of_parts(&mut diagnosis.findings);
    diagnosis
}

/// Gives each shared finding the first suspect of each of its parts. The values must be masked
/// already, because only the namespace of a part knows its credentials.
fn list_changes_of_parts(findings: &mut [Finding]) {
    let mut by_root = BTreeMap::<ResourceRef, Vec<Change>>::new();
    for part in findings.iter() {
        if let (Some(root), Some(change)) = (&part.part_of, part.changes.first())
            && change.blame.is_some()
            && (root.namespace.is_empty() || root.namespace == change.resource.namespace)
        {
            by_root.entry(root.clone()).or_default().push(change.clone());
        }
    }
    for root in findings.iter_mut().filter(|it| it.resource.has_parts()) {
        for change in by_root.remove(&root.resource).unwrap_or_default() {
            if !root.changes.contains(&change) {
                root.changes.push(change);
            }
        }
    }
}

/// The credentials of another namespace apply only to the texts that can quote its objects.
fn sanitize(finding: &mut Finding, credentials_of: &mut impl FnMut(&str) -> Arc<Credentials>) {
    let credentials = mask_changes(&mut finding.changes, credentials_of(&finding.resource.namespace));
    let mask = |text: &mut Phrase, credentials: &Credentials| {
        let masked = credentials.mask(&printable(text));
        // A text that masking changes loses its slots, and stays English.
        if *text != masked {
            *text = masked.into();
        }
    };
    let mut quoted = credentials.clone();
    for fact in &mut finding.evidence {
        let of_fact = credentials.clone().and(&credentials_of(&fact.object.namespace));
        mask(&mut fact.text, &of_fact);
        quoted = quoted.and(&of_fact);
    }
    let clues = finding.clues.iter_mut().map(|clue| (&mut clue.text, &clue.object));
    let checks =
        (finding.ruled_out.iter_mut().chain(&mut finding.inconclusive)).map(|check| (&mut check.text, &check.object));
    for (text, object) in clues.chain(checks) {
        mask(text, &credentials.clone().and(&credentials_of(&object.namespace)));
    }
    for effect in &mut finding.effects {
        let of_effect = credentials.clone().and(&credentials_of(&effect.resource.namespace));
        (effect.fact.iter_mut().chain([&mut effect.detail])).for_each(|text| mask(text, &of_effect));
    }
    for error in &mut finding.situation.errors {
        let of_error = credentials.clone().and(&credentials_of(&error.container.namespace));
        errors::mask(error, &of_error);
    }
    mask(&mut finding.detail, &quoted);
    for hold in &mut finding.holds {
        mask(&mut hold.text, &quoted);
    }
    let pods = finding.situation.pods.iter();
    let of_pods = pods.fold(quoted.clone(), |all, pod| all.and(&credentials_of(&pod.namespace)));
    let events = finding.situation.events.iter_mut().map(|event| &mut event.message);
    events.for_each(|message| *message = of_pods.mask(&printable(message)));
    if let Some(fix) = &mut finding.fix {
        mask(&mut fix.text, &quoted);
        // With a masked value, the command would do harm.
        fix.command.take_if(|command| {
            let text = command.to_string();
            !command.is_plausible() || credentials.mask(&text) != text
        });
    }
}

/// Removes the values that are secret because of their object.
pub(crate) fn without_secrets(change: &Change) -> Change {
    let mut change = change.clone();
    if change.quotes_config_map() {
        change.reason = None;
    }
    if change.is_of_whole_object() {
        (change.from, change.to) = (None, None);
    }
    hide_by_object(&mut change);
    change
}

/// Hides the values that are secret because of their object.
fn hide_by_object(change: &mut Change) {
    let object = &change.resource;
    // The settings of channels are secret under any name.
    let is_secret = matches!(object.kind.as_str(), "Secret" | "NotificationPolicy")
        || is_own_configuration(&serde_json::json!({"kind": object.kind, "metadata": {"name": object.name}}));
    // Each key of a ConfigMap, and each field of a custom resource, can become a variable.
    let (is_custom, key) = (!object.group.is_empty(), change.field.trim_end_matches(".value"));
    let is_secret_key =
        |value: &String| !value.trim().contains('\n') && masking::is_sensitive_variable(key, value.trim());
    let is_secret_part = |part: &str| part == "secrets" || masking::is_sensitive_name(part);
    let is_masked = (is_custom && key.split(['.', '[', ']']).any(is_secret_part))
        || ((is_custom || object.kind == "ConfigMap") && change.from.iter().chain(&change.to).any(is_secret_key));
    if !(is_secret || is_masked) || change.is_of_whole_object() {
        return;
    }
    if is_secret {
        (change.from, change.to) = (None, None);
    } else {
        (change.from.iter_mut().chain(&mut change.to)).for_each(|value| masking::MASK.clone_into(value));
    }
}

/// Masks the values that [`hide_by_object`] has removed, because a reason can repeat them.
pub(crate) fn hide_values_in_reasons<'a>(shown: &mut [Change], originals: impl Iterator<Item = &'a Change>) {
    let hidden = originals.zip(&*shown).filter(|(original, shown)| original != shown);
    let values = hidden.flat_map(|(original, _)| original.from.iter().chain(&original.to));
    let objects = Vec::from_iter(values.map(|value| serde_json::json!({ "password": value })));
    let credentials = Credentials::of(&objects);
    for reason in shown.iter_mut().filter_map(|change| change.reason.as_mut()) {
        *reason = credentials.mask(reason);
    }
}

/// Masks changes. Returns the credentials of their namespace with theirs, such as an old password.
pub(crate) fn mask_changes(changes: &mut [Change], of_namespace: Arc<Credentials>) -> Arc<Credentials> {
    let mut objects = Vec::new();
    for change in changes.iter_mut() {
        let values = [change.from.clone(), change.to.clone()];
        mask_change(change);
        for (value, masked) in values.into_iter().zip([&change.from, &change.to]) {
            if masked.as_deref() == Some(masking::MASK) {
                objects.push(serde_json::json!({"password": value, "name": change.resource.name}));
            }
        }
    }
    let credentials = of_namespace.and(&Credentials::of(&objects));
    let values = changes.iter_mut().flat_map(|change| [&mut change.from, &mut change.to]);
    values.flatten().for_each(|value| *value = credentials.mask(value));
    // These values stay out of the credentials. Many are names of keys, which explain an error.
    let originals = changes.to_vec();
    changes.iter_mut().for_each(hide_by_object);
    hide_values_in_reasons(changes, originals.iter());
    for change in changes {
        change.reason = masked_reason(change, &credentials);
    }
    credentials
}

/// Returns the stated reason of a change whose values are masked already, as one line.
fn masked_reason(change: &Change, credentials: &Credentials) -> Option<String> {
    let mut reason = clean(&masking::command_line(&credentials.mask(change.reason.as_ref()?)));
    // `kubectl --record` states the command, with the values that it has written.
    let hides_values = change.from.iter().chain(&change.to).all(|value| value == masking::MASK);
    if let Some(start) = reason.find(['=', '{']).filter(|_| hides_values) {
        reason.replace_range(start + 1.., masking::MASK);
    }
    let line = Vec::from_iter(reason.split_whitespace()).join(" ");
    (!line.is_empty()).then(|| shorten(&line, MAX_REASON_CHARS))
}

fn mask_change(change: &mut Change) {
    // In `containers[app].env[DB_PASSWORD].value`, the variable's name tells what the value is.
    let field = change.field.strip_suffix(".value").unwrap_or(&change.field);
    let name = match field.strip_suffix(']') {
        Some(field) => field.rsplit('[').next(),
        None => field.rsplit('.').next(),
    };
    let variable = name.filter(|name| field.ends_with(&format!("env[{name}]")));
    // An old value can look harmless, and still be the password of another system.
    let is_secret_variable = variable.is_some_and(|name| {
        change
            .from
            .iter()
            .chain(&change.to)
            .any(|value| !value.starts_with('{') && masking::is_sensitive_variable(name, value))
    });
    let annotation = change.field.key_after("annotations");
    let is_secret_annotation = annotation.is_some_and(|key| masking::is_sensitive_variable(key, ""));
    let is_sensitive = is_secret_variable || is_secret_annotation || name.is_some_and(masking::is_sensitive_name);
    for value in [&mut change.from, &mut change.to].into_iter().flatten() {
        if is_sensitive {
            masking::MASK.clone_into(value);
        } else if value.starts_with(['[', '{']) {
            *value = masking::json_text(value);
        } else if matches!(name, Some("args" | "command")) {
            *value = masking::command_line(value);
        }
        *value = clean(value);
    }
}

/// Returns the result of a diagnosis for the API. `unchecked` are the kinds that could not be read.
pub fn status(cluster: &Cluster, diagnosis: &Diagnosis, now: Timestamp, unchecked: Vec<String>) -> DiagnosisStatus {
    let (mut checked, mut namespaces) = (BTreeMap::new(), results_by_namespace(diagnosis));
    for list in cluster.metadata().filter(|list| list.is_known) {
        checked.insert(list.plural.to_owned(), list.objects.len());
        let mut counts = BTreeMap::<&str, usize>::new();
        for namespace in list.objects.filter_map(|object| object.namespace.as_deref()) {
            *counts.entry(namespace).or_default() += 1;
        }
        for (namespace, count) in counts {
            let of_namespace = namespaces.entry(namespace.to_owned()).or_default();
            of_namespace.checked.insert(list.plural.to_owned(), count);
        }
    }
    if let Some(count) = checked.get_mut("replicasets") {
        *count += cluster.old_replica_sets.len();
    }
    let mut total = Basis::default();
    for (namespace, basis) in basis::by_namespace(cluster) {
        total = total.plus(&basis);
        namespaces.entry(namespace).or_default().basis = Some(basis);
    }
    let mut hints = Vec::new();
    for Hint { resource, error } in diagnosis.hints(cluster, now) {
        let hint = ErrorHint {
            resource: opsdeck_api::ResourceRef::new(&resource.kind, &resource.namespace, &resource.name),
            count: error.count,
            last_time: moment::format(error.last_time.unwrap_or(now)),
        };
        for list in [&mut hints, &mut namespaces.entry(resource.namespace).or_default().hints] {
            if list.len() < ErrorHint::MAX {
                list.push(hint.clone());
            }
        }
    }
    DiagnosisStatus {
        hints,
        basis: Some(total),
        checked_at: Some(moment::format(now)),
        healthy_workloads: diagnosis.healthy_workloads,
        problems: diagnosis
            .findings
            .iter()
            .filter(|it| it.is_relevant() && it.part_of.is_none())
            .count(),
        checked,
        namespaces,
        unchecked,
        ..DiagnosisStatus::default()
    }
}

fn results_by_namespace(diagnosis: &Diagnosis) -> BTreeMap<String, NamespaceCounts> {
    let owner = |object: &ResourceRef| match object.kind.as_str() {
        "Namespace" => object.name.clone(),
        _ => object.namespace.clone(),
    };
    let mut namespaces = BTreeMap::<_, NamespaceCounts>::new();
    for (namespace, count) in &diagnosis.healthy_by_namespace {
        namespaces.entry(namespace.clone()).or_default().healthy_workloads = *count;
    }
    for finding in diagnosis
        .findings
        .iter()
        .filter(|it| it.is_relevant() && it.part_of.is_none())
    {
        let own = owner(&finding.resource);
        // These namespaces do not see the incident, and must not seem to be without problems.
        let others = finding.affected.iter().map(owner).filter(|other| *other != own);
        for namespace in others.chain([own.clone()]) {
            namespaces.entry(namespace).or_default().problems += 1;
        }
    }
    namespaces
}

#[cfg(test)]
mod tests {
    use super::mask_change;
    use serde_json::json;

    #[test]
    fn renamed_variable_stays_masked() {
        let workload = super::ResourceRef::default();
        let change = |name: &str, side: &str| {
            let field = format!("containers[app].env[{name}]");
            serde_json::from_value(json!({"resource": workload, "field": field, side: "swordfish"})).unwrap()
        };
        let mut changes = [change("NOTE", "to"), change("DB_PASSWORD", "from")];
        let credentials = super::mask_changes(&mut changes, Default::default());
        assert_eq!(changes[0].to.as_deref(), Some("***"));
        assert_eq!(credentials.mask("login swordfish failed"), "login *** failed");
    }

    #[test]
    fn stated_reason_is_one_masked_line() {
        for (field, to, reason, expected) in [
            ("env[DB_PASSWORD]", Some("swordfish"), "now\nswordfish", "now ***"),
            ("data", None, "kubectl patch -p {a: swordfish}", "kubectl patch -p {***"),
            ("env[MODE]", Some("fast"), "set MODE=fast", "set MODE=fast"),
        ] {
            let workload = super::ResourceRef::default();
            let change = json!({"resource": workload, "field": field, "to": to, "reason": reason});
            let mut changes = [serde_json::from_value(change).unwrap()];
            super::mask_changes(&mut changes, Default::default());
            assert_eq!(changes[0].reason.as_deref(), Some(expected));
        }
    }

    #[test]
    fn object_alone_makes_value_secret() {
        for (kind, field, expected) in [
            ("Database", "spec.secrets.app", Some("***")),
            ("NotificationPolicy", "spec.channels[chat].config.url", None),
        ] {
            let mut changes = [super::Change {
                resource: super::ResourceRef::new(kind, "shop", "main").in_api("example.test/v1"),
                field: field.into(),
                to: Some("swordfish".into()),
                reason: Some("now swordfish".into()),
                ..Default::default()
            }];
            super::mask_changes(&mut changes, Default::default());
            assert_eq!(changes[0].to.as_deref(), expected);
            assert_eq!(changes[0].reason.as_deref(), Some("now ***"));
        }
    }

    #[test]
    fn changed_credentials_are_masked() {
        for (field, value, expected) in [
            ("containers[app].env[DB_PASSWORD].value", "hunter2", "***"),
            ("containers[app].env[DB_PASSWORD]", "hunter2", "***"),
            ("containers[app].env[db.password].value", "hunter2", "***"),
            (
                "containers[app].args",
                "--pass hunter2 --port 80",
                "--pass *** --port 80",
            ),
            ("containers[app].command", "run -password hunter2", "run -password ***"),
            (
                "containers[app].args",
                "--passphrase=hunter2 run",
                "--passphrase=*** run",
            ),
            ("containers[app].env[SECRET].value", "hunter2", "***"),
            ("containers[app].env[MAILER].value", "Tr0ub4dor&3", "***"),
            (
                "containers[app].env[DB].value",
                "postgres://shop:hunter2@db",
                "postgres://shop:***@db",
            ),
            ("annotations[example.test/db-key]", "hunter2", "***"),
            ("containers[token].image", "shop:2", "shop:2"),
            ("volumes[tls].secret.secretName", "shop-tls", "shop-tls"),
        ] {
            let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "checkout"});
            let change = json!({"resource": resource, "field": field, "from": value, "to": value});
            let mut change = serde_json::from_value(change).unwrap();
            mask_change(&mut change);
            assert_eq!(
                [change.from.as_deref(), change.to.as_deref()],
                [Some(expected); 2],
                "{field}"
            );
        }
    }
}
