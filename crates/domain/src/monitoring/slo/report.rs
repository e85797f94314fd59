//! The texts of an incident that an objective has opened.

use super::{
    plan::Measurement,
    status::{BUDGET_EXHAUSTED, NARROWED_ADVICE, UNMEASURED, percent},
};
use crate::{
    formats::{duration, text::shorten},
    incidents::evidence::report::encode_slots,
    masking,
    storage::stored::keys::{REPORT, REPORT_SLOTS},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    diagnosis::{IncidentDiagnosis, IncidentEvidence},
    phrase,
};
use opsdeck_resources::{ServiceLevelObjective, Typed as _, moment, service_level_objective::BurnRateAlert};
use serde_json::{Value, json};

const MAX_TEXT_CHARS: usize = 1500;

/// The content of the incident's AIInsight.
pub(super) struct Insight {
    pub annotations: Value,
    pub status: Value,
}

pub(super) fn description(objective: &ServiceLevelObjective, alert: &BurnRateAlert) -> Phrase {
    let service = &objective.spec.service_name;
    let title = match alert.window.as_str() {
        BUDGET_EXHAUSTED => phrase!("{service}: Error budget used up"),
        UNMEASURED => phrase!("{service}: Objective is no longer measured"),
        windows => phrase!("{service}: Error budget burns too fast ({windows})"),
    };
    title.edited(clean)
}

pub(super) fn new(
    objective: &ServiceLevelObjective,
    alert: &BurnRateAlert,
    measurement: &Measurement,
    now: Timestamp,
) -> Insight {
    let (plan, spec) = (&measurement.plan, &objective.spec);
    let rule = plan.alerts.iter().find(|rule| rule.name == alert.window);
    let (name, target) = (objective.name(), &spec.target);
    let mut sentences = vec![phrase!(
        "The objective {name} is {} % over {}.",
        target.percentage,
        target.window
    )];
    if let Some(rule) = rule {
        let (rate, threshold) = (alert.burn_rate, rule.threshold);
        sentences.push(phrase!(
            "The error budget burns at {rate:.1} times the sustainable rate; the limit is {threshold}."
        ));
    }
    sentences.push(match alert.window.as_str() {
        UNMEASURED => NARROWED_ADVICE.into(),
        _ => budget(measurement, alert.burn_rate),
    });
    let cause = Phrase::join(sentences, " ").edited(clean);

    let reading = |window: SignedDuration| {
        let (bad, rate) = (percent(1.0 - measurement.good(window)), measurement.burn_rate(window));
        let window = duration::format(window);
        if plan.uses_query {
            return [
                "Prometheus".into(),
                phrase!("Last {window}: {bad} bad, burn rate {rate:.1}"),
            ];
        }
        let text = phrase!("Last {window}: {bad} of the time with an open incident, burn rate {rate:.1}");
        ["incidents".into(), text]
    };
    let windows = rule.map_or(vec![plan.window], |rule| rule.windows.into());
    let measured = windows.into_iter().filter(|it| measurement.readings.contains_key(it));
    let mut facts: Vec<[Phrase; 2]> = measured.map(reading).collect();
    if plan.uses_query {
        facts.push(["query".into(), clean(spec.indicator.prometheus_query.trim()).into()]);
    }
    let evidence = facts.iter().map(|[source, text]| IncidentEvidence {
        source: source.to_string(),
        text: text.to_string(),
        time: Some(moment::format(now)),
        ..IncidentEvidence::default()
    });
    let slots = encode_slots(&cause, None, facts.iter().flatten());
    let report = IncidentDiagnosis {
        checked_at: Some(moment::format(now)),
        cause: cause.into(),
        confidence: 1.0.into(),
        evidence: evidence.collect(),
        ..IncidentDiagnosis::default()
    };
    Insight {
        annotations: json!({ REPORT: json!(report).to_string(), REPORT_SLOTS: slots }),
        status: json!({"analysis": report.cause, "confidence": 1.0, "generatedAt": moment::format(now)}),
    }
}

fn budget(measurement: &Measurement, burn_rate: f64) -> Phrase {
    let (window, remaining) = (measurement.plan.window, measurement.remaining());
    let Some(value) = measurement.readings.get(&window).copied().map(percent) else {
        return "The remaining budget could not be measured.".into();
    };
    match SignedDuration::try_from_secs_f64(window.as_secs_f64() * remaining / burn_rate) {
        Ok(lasts) if remaining > 0.0 => phrase!(
            "The service is at {value}. {} of the budget is left, which lasts {} at this rate.",
            percent(remaining),
            duration::format(SignedDuration::from_mins(lasts.as_mins().max(1)))
        ),
        _ => phrase!("The service is at {value}, and the budget is used up."),
    }
}

fn clean(text: &str) -> String {
    shorten(&masking::text(text), MAX_TEXT_CHARS)
}
