//! The sample of a coding agent's run, for the incident of the preview that has a stack trace.

use super::finding::store_run;
use crate::code_fixes::cipher;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::investigation::SAMPLE_MODEL;
use opsdeck_code_fixes::{
    patch::{Patch, line_edits},
    protocol::{Change, ChangedFile},
    record,
    run::{Budget, Claim, Event, Run},
    settings::DEFAULT_TOKENS,
};
use opsdeck_gitops::forge::Original;
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::{
    catalog::Catalog,
    fixes::FixStore,
    source::{
        Source,
        sample::code_error::{WORKLOAD, repository},
    },
};
use std::{error::Error, sync::Arc};

const SOURCE_FILE: &str = "src/basket/pricing.py";
const FAILING_LINE: &str = "    amount = subtotal * coupon[\"percent\"] // 100\n";
const FIXED_LINES: &str = r#"    if "percent" in coupon:
        amount = subtotal * coupon["percent"] // 100
    else:
        amount = coupon["cents"]
"#;
const TEST_FILE: &str = "tests/test_pricing.py";
const TEST: &str = r#"from basket.pricing import discount


def test_fixed_amount_coupon():
    coupon = {"code": "WELCOME5", "cents": 500}
    assert discount(coupon, 4_000) == 500
"#;
const TASK: &str = "Since version 2.8.0, POST /orders?coupon=WELCOME5 returns 500.\n\n\
                    KeyError: 'percent' at src/basket/pricing.py:8 in discount";
const SUMMARY: &str = "Fixed-amount coupons such as WELCOME5 have cents but no percent, and discount() reads \
                       percent from every coupon.\n\nI restored the fixed-amount case and added a test.";
const DURATION: SignedDuration = SignedDuration::from_secs(132);
const USED_TOKENS: u64 = 182_000;

/// Stores the run as a real one, so that its buttons work. Does nothing without that incident.
pub async fn write_sample_code_fix(
    catalog: &Catalog,
    source: &dyn Source,
    fixes: &FixStore,
    now: Timestamp,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let snapshot = catalog.snapshot();
    let Some(issue) = snapshot.objects::<Issue>().find(|it| it.spec.resource.name == WORKLOAD) else {
        return Ok(());
    };
    let cipher = cipher(fixes).await.ok_or("the preview has no key for its sample run")?;
    let (run, [address, ..]) = (run(issue, now)?, record::addresses(issue.namespace(), issue.name()));
    let creation = record::create(address, issue, SAMPLE_MODEL);
    store_run(source, creation, |object| record::write(object, &run, &cipher)).await
}

fn run(issue: &Issue, now: Timestamp) -> Result<Run, Box<dyn Error + Send + Sync>> {
    let (repository, started_at) = (repository(), now - DURATION);
    let before = repository.files.get(SOURCE_FILE).ok_or("the sample lacks its file")?;
    let edits = line_edits(before, &before.replace(FAILING_LINE, FIXED_LINES));
    let file = |path: &str, change| ChangedFile {
        path: path.to_owned(),
        change,
    };
    let files = [
        (file(SOURCE_FILE, Change::Edited(edits)), Original::Text(before.clone())),
        (file(TEST_FILE, Change::Added(TEST.into())), Original::Missing),
    ];
    let claim = Claim {
        pod: String::new(),
        branch: "main".into(),
        commit: repository.commits.first().ok_or("the sample has no commit")?.id.clone(),
        at: started_at,
    };
    let mut run = Run {
        incident: issue.name().to_owned(),
        number: 1,
        started_by: "preview-operator".into(),
        requested_at: started_at,
        title: format!("{WORKLOAD}: KeyError in pricing.py"),
        text: TASK.into(),
        repository: repository.name.clone(),
        paths: vec!["src".into(), "tests".into()],
        model: SAMPLE_MODEL.into(),
        budget: Budget {
            max_tokens: DEFAULT_TOKENS,
            used_tokens: USED_TOKENS,
            ..Budget::default()
        },
        is_simulated: true,
        ..Run::default()
    };
    let (summary, patch) = (SUMMARY.into(), Patch::new(&files, &Arc::default()));
    run.apply(Event::Claimed(claim), started_at)?;
    run.apply(Event::Uploaded { summary, patch }, now)?;
    Ok(run)
}
