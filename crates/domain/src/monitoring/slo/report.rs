//! The texts of an incident that an objective has opened.

use super::{
    plan::Measurement,
    status::{BUDGET_EXHAUSTED, NARROWED_ADVICE, UNMEASURED, percent},
};
use crate::{
    formats::{duration, text::shorten},
    masking,
    storage::stored::keys::REPORT,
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
    let mut cause = format!(
        "The objective {name} is {} % over {}. ",
        target.percentage, target.window
    );
    if let Some(rule) = rule {
        let (rate, threshold) = (alert.burn_rate, rule.threshold);
        cause += &format!("The error budget burns at {rate:.1} times the sustainable rate; the limit is {threshold}. ");
    }
    match alert.window.as_str() {
        UNMEASURED => cause += NARROWED_ADVICE,
        _ => cause += &budget(measurement, alert.burn_rate),
    }

    let (source, subject) = if plan.uses_query {
        ("Prometheus", "bad")
    } else {
        ("incidents", "of the time with an open incident")
    };
    let fact = |source: &str, text: &str| IncidentEvidence {
        source: source.to_owned(),
        text: clean(text),
        time: Some(moment::format(now)),
        ..IncidentEvidence::default()
    };
    let windows = rule.map_or(vec![plan.window], |rule| rule.windows.into());
    let measured = windows.into_iter().filter(|it| measurement.readings.contains_key(it));
    let readings = measured.map(|window| {
        let (bad, rate) = (percent(1.0 - measurement.good(window)), measurement.burn_rate(window));
        let window = duration::format(window);
        fact(source, &format!("Last {window}: {bad} {subject}, burn rate {rate:.1}"))
    });
    let query = plan
        .uses_query
        .then(|| fact("query", spec.indicator.prometheus_query.trim()));
    let report = IncidentDiagnosis {
        checked_at: Some(moment::format(now)),
        cause: clean(&cause),
        confidence: 1.0.into(),
        evidence: readings.chain(query).collect(),
        ..IncidentDiagnosis::default()
    };
    Insight {
        annotations: json!({ REPORT: json!(report).to_string() }),
        status: json!({"analysis": report.cause, "confidence": 1.0, "generatedAt": moment::format(now)}),
    }
}

fn budget(measurement: &Measurement, burn_rate: f64) -> String {
    let (window, remaining) = (measurement.plan.window, measurement.remaining());
    let Some(value) = measurement.readings.get(&window).copied().map(percent) else {
        return "The remaining budget could not be measured.".to_owned();
    };
    match SignedDuration::try_from_secs_f64(window.as_secs_f64() * remaining / burn_rate) {
        Ok(lasts) if remaining > 0.0 => format!(
            "The service is at {value}. {} of the budget is left, which lasts {} at this rate.",
            percent(remaining),
            duration::format(SignedDuration::from_mins(lasts.as_mins().max(1)))
        ),
        _ => format!("The service is at {value}, and the budget is used up."),
    }
}

fn clean(text: &str) -> String {
    shorten(&masking::text(text), MAX_TEXT_CHARS)
}
