//! Compares the generated parts of `docs/` with the code. `make generate` rewrites them.

mod fields;
mod flags;

use crate::compatibility::{interface, is_update, repository_path};
use opsdeck_diagnosis::{Cause, NAMED_TIMES, Sight};
use regex::{Captures, Regex};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fs};

/// Compares the text between the markers of each section with its generated text.
fn assert_current(page: &str, sections: &[(&str, String)]) {
    let path = repository_path(page);
    let stored = fs::read_to_string(&path).unwrap();
    let mut text = stored.clone();
    for (name, content) in sections {
        let marker = format!("<!-- generated: {name} -->\n");
        let start = text.find(&marker).unwrap_or_else(|| panic!("{page} lacks {marker}")) + marker.len();
        let end = start + text[start..].find("<!-- end generated -->").unwrap();
        text.replace_range(start..end, &format!("\n{}\n\n", content.trim()));
    }
    if text != stored {
        assert!(is_update(), "{page} is out of date. Run `make generate`");
        fs::write(path, text).unwrap();
    }
}

fn table<const N: usize>(header: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let mut lines = vec![format!("| {} |", header.join(" | ")), "|---".repeat(N) + "|"];
    let escape = |cell: String| cell.replace('|', "\\|");
    lines.extend(
        rows.into_iter()
            .map(|row| format!("| {} |", row.map(escape).join(" | "))),
    );
    lines.join("\n")
}

/// Formats each text as code, separated by commas.
fn code(texts: impl IntoIterator<Item: AsRef<str>>) -> String {
    let texts: Vec<_> = texts.into_iter().map(|text| format!("`{}`", text.as_ref())).collect();
    texts.join(", ")
}

fn heading(sight: Sight) -> &'static str {
    match sight {
        Sight::Crashing => "`CrashLoopBackOff`, `Init:Error`, or restarts",
        Sight::ImagePull => "`ImagePullBackOff`, `ErrImagePull`, `InvalidImageName`",
        Sight::Pending => "A pod is `Pending`: `FailedScheduling`",
        Sight::PendingClaim => "A PVC is `Pending`, or does not grow",
        Sight::Creating => "A pod stays in `ContainerCreating`: `FailedMount`, `FailedCreatePodSandBox`",
        Sight::ConfigError => "`CreateContainerConfigError`, `CreateContainerError`, `RunContainerError`",
        Sight::Killed => "`OOMKilled`, `Evicted`, `OutOfcpu`",
        Sight::NotReady => "A pod is `Running`, but not ready",
        Sight::NoPods => "A workload has no pods: `FailedCreate`",
        Sight::Rollout => "A rollout does not end: `ProgressDeadlineExceeded`",
        Sight::Errors => "The pods are ready, but requests fail",
        Sight::Slow => "Requests are slow",
        Sight::NoTraffic => "A Service, Ingress or route does not answer",
        Sight::Tls => "TLS errors",
        Sight::Node => "A node is `NotReady`, or under pressure",
        Sight::Job => "A Job fails or does not run: `BackoffLimitExceeded`, `DeadlineExceeded`",
        Sight::Autoscaler => "An HPA does not scale, or shows `<unknown>`",
        Sight::Terminating => "An object stays `Terminating`, or a drain does not end",
        Sight::Resource => "A custom resource, an APIService or a Helm release fails",
    }
}

#[test]
fn causes_page_is_current() {
    let sights: BTreeSet<_> = Cause::ALL.iter().flat_map(|cause| cause.info().seen).collect();
    let sections = sights.into_iter().map(|sight| {
        let causes = Cause::ALL.iter().filter(|cause| cause.info().seen.contains(sight));
        let rows = causes.map(|cause| {
            [
                format!("`{}`<br>{}", cause.name(), cause.title()),
                cause.info().explanation.to_owned(),
                format!("{} s", cause.settle_time().as_secs()),
                code([cause.signal()]),
            ]
        });
        let rows = table(["Cause", "Meaning", "Reported after", "`signalType`"], rows);
        format!("## {}\n\n{rows}\n\n", heading(*sight))
    });
    assert_current("docs/reference/causes.md", &[("causes", sections.collect())]);
}

#[test]
fn times_page_is_current() {
    let rows = NAMED_TIMES
        .iter()
        .map(|time| [code([time.name]), format!("{:#}", time.value), time.meaning.to_owned()]);
    assert_current(
        "docs/reference/times.md",
        &[("times", table(["Name", "Time", "Meaning"], rows))],
    );
}

/// The browser translates the titles of incidents, and does not contain the diagnosis.
#[test]
fn dashboard_has_titles_of_causes() {
    let path = repository_path("app/locales/pt-BR.json");
    let stored = fs::read_to_string(&path).unwrap();
    let mut lines: Vec<_> = stored.lines().map(str::to_owned).collect();
    for cause in Cause::ALL {
        let key = format!("  {}: ", json!(cause.title()));
        let entry = format!("{key}{}", json!(cause.info().portuguese_title));
        match lines.iter_mut().find(|line| line.starts_with(&key)) {
            Some(line) => *line = entry + if line.ends_with(',') { "," } else { "" },
            None => lines.insert(1, entry + ","),
        }
    }
    let text = lines.join("\n") + "\n";
    if text != stored {
        assert!(is_update(), "the titles of causes are out of date. Run `make generate`");
        fs::write(path, text).unwrap();
    }
}

#[test]
fn metrics_page_is_current() {
    let metrics = interface::metrics().into_iter().map(|metric| {
        let labels = metric.samples.values().flatten().filter(|label| *label != "le");
        let labels: BTreeSet<_> = labels.collect();
        let name = match metric.kind.as_str() {
            "histogram" => &metric.name,
            _ => metric.samples.keys().next().unwrap_or(&metric.name),
        };
        [code([name]), metric.kind.clone(), code(labels), metric.help.clone()]
    });
    let file = fs::read_to_string(repository_path("deploy/chart/files/alerts.yaml")).unwrap();
    let file: Value = serde_saphyr::from_str(&file).unwrap();
    let groups = file["groups"].as_array().unwrap().iter();
    let rules = groups.flat_map(|group| group["rules"].as_array().unwrap());
    // Shows `{{ $labels.pod }}` as *pod*, and `{{ $value | … }}` as *value*.
    let template = Regex::new(r"\{\{ \$(?:labels\.)?(\w+)[^}]*\}\}").unwrap();
    let alerts = rules.filter_map(|rule| {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let summary = template.replace_all(rule["annotations"]["summary"].as_str()?, "*${1}*");
        let name = code([rule["alert"].as_str()?]);
        Some([
            name,
            text(&rule["labels"]["severity"]),
            text(&rule["for"]),
            summary.into(),
        ])
    });
    assert_current(
        "docs/reference/metrics.md",
        &[
            ("metrics", table(["Metric", "Type", "Labels", "Meaning"], metrics)),
            ("alerts", table(["Alert", "Severity", "For", "Summary"], alerts)),
        ],
    );
}

#[test]
fn actions_page_is_current() {
    use opsdeck_remediation::actions::{self, ActionSpec, Undo};

    let row = |spec: &ActionSpec| {
        let params = spec.params.iter().map(|param| match param.is_required {
            true => format!("**`{}`**", param.name),
            false => code([param.name]),
        });
        let target = match spec.kinds {
            [] => "any".into(),
            kinds => kinds.join(", "),
        };
        [
            code([spec.action.as_str()]),
            spec.title.into(),
            target,
            params.collect::<Vec<_>>().join(", "),
            spec.risk.name().into(),
            code([spec.rights.name()]),
            spec.proof.into(),
            match spec.undo {
                Undo::Restores => "yes".into(),
                Undo::Needless(reason) | Undo::Impossible(reason) => format!("no: {reason}"),
            },
        ]
    };
    let header = [
        "Action",
        "Effect",
        "Target",
        "Parameters",
        "Risk",
        "Rights",
        "Proof",
        "Undo",
    ];
    let runnable = actions::all().iter().filter(|spec| spec.refusal.is_none());
    let refused = actions::all().iter();
    let refused = refused.filter_map(|spec| Some([code([spec.action.as_str()]), spec.refusal?.into()]));
    let fields = actions::REVERTIBLE_FIELDS.map(|row| [row.kind.into(), code(row.fields), row.risk.name().into()]);
    let commands = actions::ALLOWED_COMMANDS.map(|(topic, lines)| [topic.into(), code(lines)]);
    assert_current(
        "docs/reference/actions.md",
        &[
            ("actions", table(header, runnable.map(row))),
            ("refused", table(["Action", "Reason"], refused)),
            ("fields", table(["Kind", "Fields", "Risk"], fields)),
            (
                "kinds",
                actions::MANIFEST_KINDS.map(|kind| format!("- {kind}")).join("\n"),
            ),
            ("commands", table(["Topic", "Commands"], commands)),
        ],
    );
}

#[test]
fn differences_to_the_operator_are_listed() {
    let allowed: Value = serde_json::from_slice(&fs::read(repository_path("conformance/free.json")).unwrap()).unwrap();
    let lists = ["rules", "unrecorded"].map(|key| allowed[key].as_array().unwrap());
    let row = |it: &Value| ["what", "why"].map(|key| it[key].as_str().unwrap().to_owned());
    let rows = table(["In Opsdeck", "Because"], lists.into_iter().flatten().map(row));
    assert_current("conformance/README.md", &[("differences", rows)]);
}

/// Formats a number of bytes in the largest unit that leaves no fraction.
fn size(mut number: f64) -> String {
    for unit in ["bytes", "KiB", "MiB"] {
        if number % 1024.0 > 0.0 {
            return format!("{number} {unit}");
        }
        number /= 1024.0;
    }
    format!("{number} GiB")
}

/// Formats one number of a constant. It is read from the source, so that it can stay private.
fn constant(file: &str, name: &str, position: usize, is_share: bool) -> String {
    let source = fs::read_to_string(repository_path(file)).unwrap();
    // A named time is declared in a macro, without `const` and a type.
    let declaration = format!(r"(?:const {name}:[^=]+|\n +{name} )=(?-u)([\w\s:.,*<()\[\]]+);");
    let declaration = Regex::new(&declaration).unwrap();
    let found = declaration.captures(&source);
    let found = found.unwrap_or_else(|| panic!("{file} has no literal {name}. Correct its placeholder"));
    let literal = Regex::new(r"(?-u)(?:from_(\w+)\()?\b(\d[\d._]*)(?: (\*|<<) (\d+))?").unwrap();
    let literal = literal.captures_iter(&found[1]).nth(position).expect(name);
    let mut number: f64 = literal[2].replace('_', "").parse().unwrap();
    if let Some(operand) = literal.get(4) {
        let operand: f64 = operand.as_str().parse().unwrap();
        number *= if &literal[3] == "<<" { operand.exp2() } else { operand };
    }
    let is_size = name.ends_with("_BYTES") || (name.ends_with("_SIZE") && number >= 1024.0);
    match literal.get(1).map(|unit| unit.as_str()) {
        Some("secs") => format!("{number} s"),
        Some("mins") => format!("{number} min"),
        Some("hours") if number > 48.0 => format!("{} days", number / 24.0),
        Some("hours") => format!("{number} h"),
        Some(unit) => panic!("{name} has the unknown unit {unit}"),
        None if is_share => format!("{:.0} %", number * 100.0),
        None if is_size => size(number),
        None => number.to_string(),
    }
}

#[test]
fn thresholds_are_current() {
    assert_tables_current("crates/cli/tests/it/thresholds.yaml");
}

#[test]
fn limits_are_current() {
    assert_tables_current("crates/cli/tests/it/limits.yaml");
}

fn assert_tables_current(templates: &str) {
    let tables = fs::read_to_string(repository_path(templates)).unwrap();
    let tables: Value = serde_saphyr::from_str(&tables).unwrap();
    let placeholder = Regex::new(r"\{([\w/.-]+)::(\w+)(?:\.(\d))?(%)?\}").unwrap();
    for (page, sections) in tables["pages"].as_object().unwrap() {
        for (name, template) in sections.as_object().unwrap() {
            let text = placeholder.replace_all(template.as_str().unwrap(), |found: &Captures<'_>| {
                let file = tables["files"][&found[1]].as_str().unwrap_or(&found[1]);
                let position = found.get(3).map_or(0, |digit| digit.as_str().parse().unwrap());
                constant(file, &found[2], position, found.get(4).is_some())
            });
            assert!(!text.contains('{'), "{name} has an invalid placeholder");
            assert_current(page, &[(name.as_str(), text.into_owned())]);
        }
    }
}
