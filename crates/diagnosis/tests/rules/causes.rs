//! Each cause has a small recording in `causes/`, and a snapshot of the diagnosis beside it.

use std::fmt::Write;

use opsdeck_diagnosis::{Cause, Cluster, ContainerRef, Finding, LogRules, Point, ResourceRef, Signal};
use opsdeck_remediation::propose::proposals;
use serde_json::{Value, from_value, json};

use crate::{NOW, diagnose};

pub(crate) const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/rules/causes");

/// Reads Kubernetes objects, and documents of the kinds `Log`, `Rules`, `Series` and `EmptyList`.
pub(crate) fn recording(yaml: &str) -> Cluster {
    let mut cluster = Cluster::default();
    for object in serde_saphyr::from_multiple::<Value>(yaml).unwrap() {
        let text = |key: &str| object[key].as_str().unwrap().to_owned();
        match text("kind").as_str() {
            "Log" => {
                let container = ContainerRef {
                    namespace: text("namespace"),
                    pod: text("pod"),
                    container: text("container"),
                };
                for (run, is_previous) in [("previous", true), ("current", false)] {
                    let lines = object[run].as_str().unwrap_or_default().lines();
                    cluster.logs.add(container.clone(), lines.map(Into::into), is_previous);
                }
            }
            "Series" => {
                let resource: ResourceRef = from_value(object["resource"].clone()).unwrap();
                let signal = Signal::named(&text("signal")).unwrap();
                for (time, value) in from_value::<Vec<_>>(object["points"].clone()).unwrap() {
                    cluster.signals.add(&resource, signal, Point { time, value });
                }
            }
            "Rules" => cluster.log_rules = LogRules::parse(object["rules"].to_string().as_bytes()).unwrap(),
            "EmptyList" => assert!(cluster.add(&text("of"), Vec::new()).unwrap()),
            kind => assert!(cluster.add(kind, vec![object]).unwrap(), "no rule reads {kind}"),
        }
    }
    cluster
}

/// Renders what a person reads of a finding, and what Opsdeck proposes for it.
fn render(out: &mut String, finding: &Finding, cluster: &Cluster) {
    let mut line = |label: &str, text: String| writeln!(out, "{label:<9} {text}").unwrap();
    let Finding { cause, severity, .. } = finding;
    line("Finding", finding.summary.clone().into());
    line("Cause", format!("{cause:?}, {severity:?}, {}", finding.confidence));
    finding.since.inspect(|since| line("Since", since.to_string()));
    line("Detail", finding.detail.to_string());
    let shown = json!(finding);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    for fact in shown["evidence"].as_array().unwrap() {
        line(
            "Evidence",
            format!("{}: {}", text(&fact["source"]), text(&fact["text"])),
        );
    }
    for change in &finding.changes {
        line("Changed", format!("{}, {}", change.resource, change.summary()));
    }
    for affected in &finding.affected {
        line("Affected", affected.to_string());
    }
    let fix = &shown["fix"];
    if fix.is_object() {
        line("Fix", text(&fix["text"]));
    }
    if fix["command"].is_string() {
        let label = if fix["readOnly"] == true { "Inspect" } else { "Command" };
        line(label, text(&fix["command"]));
    }
    if fix["action"].is_string() {
        line("Action", format!("{} {}", text(&fix["action"]), fix["params"]));
    }
    for proposal in proposals(finding, cluster) {
        line("Proposal", format!("{}: {}", proposal.target, proposal.reason));
        for action in &proposal.actions {
            line("", format!("{} {}", action.action.as_str(), json!(action.params)));
        }
    }
    out.push('\n');
}

#[test]
fn each_cause_matches_its_snapshot() {
    for &cause in Cause::ALL {
        let path = format!("{FOLDER}/{}.yaml", cause.name());
        let yaml = std::fs::read_to_string(&path).unwrap_or_else(|_| panic!("write the recording {path}"));
        let cluster = recording(&yaml);
        let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
        assert!(findings.iter().any(|it| it.cause == cause), "{cause:?}: {findings:#?}");
        let mut output = String::new();
        for finding in &findings {
            render(&mut output, finding, &cluster);
        }
        insta::with_settings!({snapshot_path => FOLDER, prepend_module_to_snapshot => false, omit_expression => true}, {
            insta::assert_snapshot!(cause.name(), output);
        });
    }
}
