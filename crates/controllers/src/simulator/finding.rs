//! The sample of a model's finding, for the incident of the preview whose cause no rule knows.

use crate::investigations::cipher;
use jiff::Timestamp;
use opsdeck_api::{
    Action, ResourceRef, StringMap,
    finding::{FindingQuote, ModelFinding, SuggestedFix},
    investigation::{RunEnding, RunLimits, SAMPLE_MODEL},
    phrase,
};
use opsdeck_domain::{
    access::principal::Principal,
    investigations::{Call, Run, record},
    storage::{
        object::{MANAGER, conditional},
        planned_write::PlannedWrite,
        stored::WriteError,
    },
};
use opsdeck_resources::{AIInsight, Change, Issue, Typed as _};
use opsdeck_store::{
    catalog::Catalog,
    fixes::FixStore,
    source::{
        Source,
        sample::{
            RECORDED_NAMESPACE,
            shop::{STALE, UNEXPLAINED},
        },
    },
};
use serde_json::json;
use std::error::Error;

const TOOL: &str = "search_logs";
/// A workload, the start of a line of its sample log, and the quoted rest of that line.
const LINES: [(&str, &str, &str); 2] = [
    (
        UNEXPLAINED,
        "ERROR block 4410000 rejected: it belongs to series 41, but",
        "the airline expects series 42",
    ),
    (STALE, "INFO", "series 42 has begun; it is loaded at the next start"),
];

/// Stores the run as a real one, so that its buttons work. Does nothing without that incident.
pub async fn write_sample_finding(
    catalog: &Catalog,
    source: &dyn Source,
    fixes: &FixStore,
    now: Timestamp,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let snapshot = catalog.snapshot();
    let Some(issue) = snapshot
        .objects::<Issue>()
        .find(|it| it.spec.resource.name == UNEXPLAINED)
    else {
        return Ok(());
    };
    let cipher = cipher(fixes).await.ok_or("the preview has no key for its sample run")?;
    let [address, ..] = record::addresses(issue.namespace(), issue.name());
    let (creation, run) = (record::create(address, issue, SAMPLE_MODEL), run(issue.name(), now));
    store_run(source, creation, |object| record::write(object, &run, &cipher)).await
}

/// Creates the object of a run, and then stores the record that `write` returns for it.
pub(super) async fn store_run(
    source: &dyn Source,
    creation: Change,
    write: impl FnOnce(&AIInsight) -> Result<PlannedWrite, WriteError>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let address = creation.address.clone();
    let object: AIInsight = serde_json::from_value(source.write(creation).await?)?;
    let write = write(&object)?;
    source.write(conditional(&object, write.verb)).await?;
    if let Some(status) = write.follow_up {
        source.write(Change::unconditional(address, status)).await?;
    }
    Ok(())
}

fn run(incident: &str, now: Timestamp) -> Run {
    let mut run = Run::new(incident, SAMPLE_MODEL, Principal::key(MANAGER), RunLimits::DEFAULT, now);
    (run.is_automatic, run.only_reads) = (true, true);
    let mut finding = finding();
    for (workload, start, quote) in LINES {
        let call = Call {
            tool: TOOL.into(),
            arguments: json!({"name": workload}),
        };
        run.add_step(String::new(), Some(call), now);
        run.set_result(&format!("{start} {quote}"));
        finding.quotes.push(FindingQuote {
            text: quote.into(),
            step: Some(run.steps.len()),
            tool: Some(TOOL.into()),
            subject: Some(workload.into()),
            ..FindingQuote::default()
        });
    }
    run.conclude(finding.cause.clone(), Some(finding), None, now);
    run.end(RunEnding::Concluded, now);
    run
}

fn finding() -> ModelFinding {
    let culprit = ResourceRef::new("Deployment", RECORDED_NAMESPACE, STALE);
    ModelFinding {
        cause: format!("{STALE} still grants ticket numbers of series 41, which the airline rejects."),
        object: Some(culprit.clone()),
        inferred: format!("The ready pod of {UNEXPLAINED} fails too when it needs its next block."),
        advice: format!("Restart {STALE} now, and let it load a new series without a restart."),
        suggestion: Some(SuggestedFix {
            target: Some(culprit),
            actions: vec![Action {
                kind: "RestartDeployment".into(),
                params: StringMap::new(),
            }],
            summary: phrase!("Restart {}", format!("Deployment {STALE}")),
            reason: "It loads series 42 only when it starts.".into(),
            ..SuggestedFix::default()
        }),
        ..ModelFinding::default()
    }
}
