//! One received alert: its status, severity and details.

use super::{
    id::AlertId,
    inventory::Inventory,
    stale,
    subject::{self, Subject},
};
use crate::{
    formats::text::{clean, printable, shorten},
    incidents::alerts::notes::OTHER_CLUSTER_HINT,
    masking::{self, Credentials},
};
use jiff::Timestamp;
use opsdeck_api::alert::IncidentAlert;
use opsdeck_resources::{Anomaly, ResourceRef, Severity, Signal, SignalSource, StringMap, Typed as _, moment};
use serde::{Deserialize, Deserializer};
use serde_json::{
    json,
    value::{RawValue, to_raw_value},
};
use std::collections::BTreeMap;

/// Label with the source of the Anomaly that an alert stands for.
pub(crate) const ANOMALY_LABEL: &str = "anomaly_source";
/// Label with the Instance that has sent an alert.
pub(crate) const INSTANCE_LABEL: &str = "chatcli_instance";

const MAX_ALERT_BYTES: usize = 2 << 20;
const MAX_NAME_CHARS: usize = 100;
const MAX_SUMMARY_CHARS: usize = 600;
const MAX_LABEL_CHARS: usize = 120;
const MAX_LABELS_BYTES: usize = 1200;
/// The URL of a Prometheus rule contains its query.
const MAX_URL_BYTES: usize = 2000;
/// Longer texts are cut before they are masked, far behind the part that is shown.
const MAX_MASKED_CHARS: usize = 8192;

/// Common values of the labels `severity` and `priority`. Other values count as medium.
const SEVERITIES: [(Severity, &str); 3] = [
    (
        Severity::Critical,
        "critical crit page fatal emergency disaster p0 p1 sev0 sev1",
    ),
    (Severity::High, "high error major p2 sev2"),
    (Severity::Low, "low info informational notice minor p4 p5 sev4 sev5"),
];

#[derive(Clone, Debug)]
pub struct Alert {
    pub is_resolved: bool,
    pub severity: Severity,
    pub subject: Subject,
    pub id: AlertId,
    /// None if the sender gave no valid time.
    pub(crate) starts_at: Option<Timestamp>,
    pub(crate) ends_at: Option<Timestamp>,
    /// No label names another cluster.
    pub(crate) is_local: bool,
    /// The sender is a ChatCLI Instance, which reports no ends.
    pub(crate) is_from_instance: bool,
    /// The source and the signal of an Anomaly, which reports no end either.
    pub(crate) anomaly: Option<(SignalSource, Signal)>,
    /// The diagnosis has a rule for this alert of an Instance, and finds the object healthy.
    pub(crate) is_contradicted: bool,
    /// The rule reads only the state of objects, so the diagnosis can outweigh the alert.
    pub(crate) is_about_state: bool,
    /// The namespace of the workloads of an unhealthy Application.
    pub(crate) destination: Option<String>,
    /// Masking is slow, so the details are read only for the few alerts that are stored with them.
    json: Box<RawValue>,
}

/// The members of an alert. Null and values of other types are tolerated.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Fields {
    #[serde(deserialize_with = "text")]
    status: String,
    #[serde(deserialize_with = "texts")]
    labels: StringMap,
    #[serde(deserialize_with = "texts")]
    annotations: StringMap,
    #[serde(deserialize_with = "text")]
    starts_at: String,
    #[serde(deserialize_with = "text")]
    ends_at: String,
    #[serde(deserialize_with = "text", rename = "generatorURL")]
    generator_url: String,
    #[serde(deserialize_with = "text")]
    fingerprint: String,
}

// === impl Alert ===

impl Alert {
    pub(crate) fn new(
        json: &RawValue,
        fields: &Fields,
        is_group_resolved: bool,
        inventory: &Inventory,
        now: Timestamp,
    ) -> Self {
        // Go writes a missing time as the year 1.
        let time = |text: &str| moment::parse(text).filter(|at| *at > Timestamp::UNIX_EPOCH);
        let starts_at = time(&fields.starts_at);
        let is_other = |name: &&String| inventory.is_other_cluster(subject::namespace(&fields.labels), name);
        let other_cluster = fields.labels.get("cluster").filter(is_other);
        let is_local = other_cluster.is_none();
        let subject = match (other_cluster, fields.failed_rule()) {
            (Some(cluster), _) => {
                let cluster = shorten(&clean(&shorten(cluster, MAX_MASKED_CHARS)), MAX_NAME_CHARS);
                let name = format!("{} in cluster {cluster}", fields.name());
                Some(subject::without_object(&fields.labels, name))
            }
            (None, Some(_)) => None,
            (None, None) => subject::find(&fields.labels, inventory),
        };
        let destination = subject::destination(&fields.labels)
            .filter(|_| is_local)
            .map(str::to_owned);
        let is_about_state = is_local
            && (destination.is_some() || stale::reads_only_state(fields.label("alertname"), &fields.generator_url));
        let is_stale = is_about_state && subject::job(&fields.labels).is_some_and(|job| inventory.is_superseded(&job));
        Self {
            is_resolved: is_stale || fields.status == "resolved" || (fields.status.is_empty() && is_group_resolved),
            severity: fields.severity(),
            subject: subject.unwrap_or_else(|| subject::without_object(&fields.labels, fields.name())),
            id: fields.id(starts_at),
            starts_at: starts_at.map(|at| at.min(now)),
            ends_at: time(&fields.ends_at).map(|at| at.min(now)),
            is_local,
            is_from_instance: false,
            anomaly: None,
            is_contradicted: false,
            is_about_state,
            destination,
            json: json.to_owned(),
        }
    }

    /// Returns None for an alert that is too large, or that reports no problem.
    pub(crate) fn from_instance(
        labels: StringMap,
        summary: &str,
        starts_at: Option<Timestamp>,
        inventory: &Inventory,
        now: Timestamp,
    ) -> Option<Self> {
        let json = json!({"labels": labels, "annotations": {"summary": summary}, "startsAt": starts_at});
        let json = to_raw_value(&json).ok()?;
        let fields = Fields::parse(&json).ok()?;
        (!fields.reports_no_problem()).then(|| Self {
            is_from_instance: true,
            ..Self::new(&json, &fields, false, inventory, now)
        })
    }

    /// Returns the alert that all Anomalies of one workload with this source and signal repeat.
    pub(crate) fn from_anomaly(
        anomaly: &Anomaly,
        object: ResourceRef,
        inventory: &Inventory,
        now: Timestamp,
    ) -> Option<Self> {
        let (spec, mut related) = (&anomaly.spec, inventory.with_owners(object));
        let resource = related.pop()?;
        // The ChatCLI operator gives a single Anomaly these severities.
        let severity = match spec.signal_type {
            Signal::OomKill => Severity::Critical,
            Signal::ErrorRate => Severity::Medium,
            _ => Severity::Low,
        };
        let labels = json!({
            "alertname": spec.signal_type, "severity": severity, ANOMALY_LABEL: spec.source,
            "namespace": resource.namespace, "object": format!("{}/{}", resource.kind, resource.name),
        });
        let summary = format!(
            "{} (value={}, threshold={})",
            spec.description, spec.value, spec.threshold
        );
        let json = json!({"labels": labels, "annotations": {"summary": summary}, "startsAt": anomaly.created()});
        let json = to_raw_value(&json).ok()?;
        Some(Self {
            subject: Subject { resource, related },
            anomaly: Some((spec.source.clone(), spec.signal_type.clone())),
            ..Self::new(&json, &Fields::parse(&json).ok()?, false, inventory, now)
        })
    }

    /// Returns the end of a stored alert of an Instance.
    pub(crate) fn end_of(id: AlertId, resource: ResourceRef, ends_at: Timestamp) -> Self {
        Self {
            is_resolved: true,
            severity: id.severity(),
            subject: Subject {
                resource,
                related: Vec::new(),
            },
            id,
            starts_at: None,
            ends_at: Some(ends_at),
            is_local: true,
            is_from_instance: true,
            anomaly: None,
            is_contradicted: false,
            is_about_state: false,
            destination: None,
            json: Box::default(),
        }
    }

    /// Returns the name of the rule. Names identify incidents, also in the response to a sender who
    /// may read nothing, so the credentials of a namespace must not change them.
    pub(crate) fn name(&self) -> String {
        Fields::parse(&self.json).unwrap_or_default().name()
    }

    /// Returns the details of the firing alert, masked and bounded. `known` has the credentials of
    /// the namespace of the incident that stores the details.
    pub fn details(&self, known: &Credentials, now: Timestamp) -> IncidentAlert {
        let fields = Fields::parse(&self.json).unwrap_or_default();
        let annotated_link = |name: &str| link(fields.annotations.get(name)?, known);
        IncidentAlert {
            name: fields.name(),
            summary: match self.is_local {
                true => fields.summary(known),
                false => format!("{} {OTHER_CLUSTER_HINT}", fields.summary(known))
                    .trim()
                    .to_owned(),
            },
            labels: fields.shown_labels(known),
            starts_at: moment::format(self.starts_at.unwrap_or(now)),
            ends_at: None,
            url: link(&fields.generator_url, known),
            runbook_url: annotated_link("runbook_url"),
            dashboard_url: annotated_link("dashboard_url"),
        }
    }
}

// === impl Fields ===

impl Fields {
    /// The error completes a sentence about the alert.
    pub(crate) fn parse(json: &RawValue) -> Result<Self, &'static str> {
        const MALFORMED: &str = "must be an object, and so must its labels and annotations";
        if json.get().len() > MAX_ALERT_BYTES {
            return Err("is larger than 2 MiB");
        }
        if !json.get().starts_with('{') {
            return Err(MALFORMED);
        }
        let mut fields: Self = serde_json::from_str(json.get()).map_err(|_| MALFORMED)?;
        fields.status.make_ascii_lowercase();
        if !["firing", "resolved", ""].contains(&fields.status.as_str()) {
            return Err("must have the status `firing` or `resolved`");
        }
        if fields.labels.is_empty() {
            return Err("needs at least one label, such as `alertname`");
        }
        Ok(fields)
    }

    pub(super) fn id(&self, starts_at: Option<Timestamp>) -> AlertId {
        AlertId::new(&self.labels, &self.fingerprint, &self.severity(), starts_at)
    }

    /// Returns whether the alert only tests the delivery, or steers Alertmanager.
    pub(crate) fn reports_no_problem(&self) -> bool {
        let name = self.label("alertname");
        matches!(name, "Watchdog" | "DeadMansSwitch" | "InfoInhibitor")
            || (name, self.label("instance")) == ("TestAlert", "Grafana")
            || self.label("severity").eq_ignore_ascii_case("none")
    }

    /// Returns the name of a rule that Grafana could not evaluate. Such an alert has the labels of
    /// the rule, but says nothing about the workload.
    fn failed_rule(&self) -> Option<&str> {
        matches!(self.label("alertname"), "DatasourceNoData" | "DatasourceError").then(|| self.label("rulename"))
    }

    fn label(&self, name: &str) -> &str {
        self.labels.get(name).map_or("", String::as_str)
    }

    fn name(&self) -> String {
        let name = format!("{} {}", self.label("alertname"), self.failed_rule().unwrap_or_default());
        let name = shown_name(&name, MAX_NAME_CHARS);
        match name.split_whitespace().collect::<Vec<_>>().join(" ") {
            name if name.is_empty() => "Unnamed alert".to_owned(),
            name => name,
        }
    }

    fn severity(&self) -> Severity {
        let given = self.labels.get("severity").or_else(|| self.labels.get("priority"));
        let is_given = |word: &str| given.is_some_and(|given| given.eq_ignore_ascii_case(word));
        let found = SEVERITIES.into_iter().find(|(_, words)| words.split(' ').any(is_given));
        found.map_or(Severity::Medium, |(severity, _)| severity)
    }

    fn summary(&self, known: &Credentials) -> String {
        let texts = ["summary", "description", "message"].into_iter();
        let mut texts: Vec<_> = texts
            .filter_map(|name| Some(self.annotations.get(name)?.trim()))
            .collect();
        texts.dedup();
        shown(&texts.join("\n"), known, MAX_SUMMARY_CHARS)
    }

    fn shown_labels(&self, known: &Credentials) -> StringMap {
        let labels = self.labels.iter().filter(|(name, _)| *name != "alertname");
        let labels = labels.map(|(name, value)| {
            let value = match masking::is_sensitive_name(name) {
                true => masking::MASK.to_owned(),
                false => shown(value, known, MAX_LABEL_CHARS),
            };
            (shown_name(name, MAX_LABEL_CHARS), value)
        });
        let mut bytes = 0;
        let fits = |(name, value): &(String, String)| {
            bytes += name.len() + value.len() + r#""":"","#.len();
            bytes <= MAX_LABELS_BYTES
        };
        labels.take_while(fits).collect()
    }
}

fn shown(text: &str, known: &Credentials, max_chars: usize) -> String {
    let masked = known.mask(&printable(&shorten(text, MAX_MASKED_CHARS)));
    shorten(masked.trim(), max_chars)
}

fn shown_name(name: &str, max_chars: usize) -> String {
    shorten(clean(&shorten(name, MAX_MASKED_CHARS)).trim(), max_chars)
}

/// Returns a URL that a page may link to.
fn link(url: &str, known: &Credentials) -> Option<String> {
    if url.len() > MAX_URL_BYTES || url.contains(|c: char| c.is_control() || c.is_whitespace()) {
        return None;
    }
    // A credential can also cover the scheme.
    let masked = known.mask(url);
    (masked.starts_with("https://") || masked.starts_with("http://")).then_some(masked)
}

fn text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    <&RawValue>::deserialize(deserializer).map(as_text)
}

/// Leaves out empty values, which Prometheus treats as missing.
fn texts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StringMap, D::Error> {
    let members = Option::<BTreeMap<String, &RawValue>>::deserialize(deserializer)?;
    let members = members
        .into_iter()
        .flatten()
        .map(|(name, value)| (name, as_text(value)));
    Ok(members.filter(|(_, value)| !value.is_empty()).collect())
}

fn as_text(value: &RawValue) -> String {
    let text = serde_json::from_str::<Option<String>>(value.get());
    text.map_or_else(|_| value.get().to_owned(), Option::unwrap_or_default)
}
