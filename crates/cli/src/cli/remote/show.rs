//! The command `opsdeck show`.

use super::{
    client::{Client, in_namespace},
    incidents::{IncidentArgs, write_incident},
};
use crate::cli::diagnose::finding::write_additions;
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::{
    diagnosis::{IncidentChange, IncidentCommit, IncidentDiagnosis, UnreadKind},
    fix::IncidentFixes,
};
use opsdeck_domain::incidents::report::{Additions, deciding_line};
use serde_json::json;

pub(super) async fn run(args: &IncidentArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let incident = args.find(&client).await?;
    let (name, namespace) = (&incident.name, &incident.namespace);
    let target = |part: &str| in_namespace(&format!("/incidents/{name}/{part}"), namespace);
    let diagnosis: IncidentDiagnosis = client.get(&target("diagnosis")).await?;
    let fixes: IncidentFixes = client.get(&target("fixes")).await?;
    let report = json!({"incident": incident, "diagnosis": diagnosis, "fixes": fixes});
    args.common.print(&report, |text| {
        write_incident(text, &incident);
        if let Some(earlier) = &diagnosis.earlier_correction {
            let severity = earlier.severity.iter().map(|it| format!("severity {it}"));
            let parts = Vec::from_iter(severity.chain(earlier.cause.clone())).join(", ");
            text.entry("Earlier: ", [format!("corrected by {}: {parts}", earlier.by)]);
        }
        text.entry("Evidence: ", [deciding_line(&diagnosis)]);
        write_additions(text, &Additions::of_report(&diagnosis), Timestamp::now());
        let commits = diagnosis.commits.iter().map(IncidentCommit::summary);
        text.entry(
            "Changed: ",
            commits.chain(diagnosis.changes.iter().map(IncidentChange::line)),
        );
        text.entry("Not seen: ", diagnosis.unread.iter().map(UnreadKind::line));
        text.entry("Advice: ", diagnosis.fix.iter().map(|fix| fix.marked_text()));
        for fix in &fixes.items {
            text.entry(
                "Fix: ",
                [&format!("{}: {}", fix.state.label(), fix.title), &fix.message],
            );
        }
        text.entry("Warning: ", &fixes.notice);
        text.command("Incident: ", &format!("{}/incidents/{namespace}/{name}", client.url));
    })
}
