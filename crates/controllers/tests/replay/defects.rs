//! Tests the judge. The step `plant` puts a defect between Opsdeck and the world, and an invariant
//! must report it.

use super::{
    cluster::Write,
    history_judge::View,
    judge::Incident,
    pager::Pagers,
    player,
    services::Notification,
    timeline::{Action, Timeline},
};
use jiff::Timestamp;
use opsdeck_api::{
    fix::{Fix, FixState},
    history::{EventActor, FixStep, Happening, IncidentEvent},
    incident::Stage,
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, fs, path::Path};

const CASES: &str = "tests/replay/defects.yaml";

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Defect {
    // Each of these is one request about the newest alert, at the time of the step.
    ExtraPage,
    EarlyAcknowledgement,
    EarlyResolve,
    // The others last from their step on.
    LostTrigger,
    LostAcknowledgement,
    LostResolve,
    /// A trigger gets the key of the oldest open alert of its pager.
    ReusedKey,
    HiddenIncident,
    /// The incidents that are open at the step never close.
    LastingIncident,
    /// Opsdeck's record has an approval that no person has given.
    ForgedVote,
    LostRejection,
    LostFreeze,
    /// A write also changes the number of replicas.
    OtherDiff,
    RepeatedWrite,
    /// A fix is called fixed while it is being verified.
    EarlyFixed,
    /// "Why" knows no page.
    ForgottenPage,
    /// "Why" says that every pager was paged.
    InventedPage,
    /// The history has no snooze.
    LostAction,
    RepeatedAction,
    /// A resolved incident has no stored errors.
    ForgottenError,
    /// The history of a shared incident has no fixes.
    LostMemberFixes,
    /// The post-mortem has the votes, but no write.
    LostWriteInPostMortem,
    /// A share does not tell that a person has resolved its incident.
    AnonymousResolution,
    /// The history has a recovery at each resolution.
    FalseRecovery,
    /// An open incident is called broken, whatever its workload does.
    AlwaysBroken,
}

#[derive(Default)]
pub(super) struct Defects {
    planted: Vec<Defect>,
    lasting: Vec<String>,
}

impl Defects {
    /// Returns the request that the defect sends at once, if it has one.
    pub(super) fn plant(
        &mut self,
        name: &str,
        pagers: &Pagers,
        now: Timestamp,
    ) -> Result<Option<Notification>, String> {
        let defect = serde_json::from_value(json!(name)).map_err(|error| error.to_string())?;
        self.planted.push(defect);
        let (action, suffix) = match defect {
            Defect::ExtraPage => ("trigger", "-again"),
            Defect::EarlyAcknowledgement => ("acknowledge", ""),
            Defect::EarlyResolve => ("resolve", ""),
            _ => return Ok(None),
        };
        let alert = pagers.alerts.last().ok_or("there is no alert")?;
        let key = format!("{}{suffix}", alert.key);
        Ok(Some(Notification {
            time: now,
            channel: alert.channel.clone(),
            body: json!({"event_action": action, "dedup_key": key, "payload": alert.triggers[0].payload}),
        }))
    }

    pub(super) fn has(&self, defect: Defect) -> bool {
        self.planted.contains(&defect)
    }

    /// Returns a request as it reaches its receiver, if it does.
    pub(super) fn deliver(&self, mut request: Notification, pagers: &Pagers) -> Option<Notification> {
        let loss = match request.body["event_action"].as_str() {
            Some("trigger" | "create") => Defect::LostTrigger,
            Some("acknowledge") => Defect::LostAcknowledgement,
            Some("resolve") => Defect::LostResolve,
            _ => return Some(request),
        };
        let open = pagers.of(&request.channel).find(|alert| alert.resolved.is_none());
        if let Some(key) = open.map(|alert| alert.key.clone())
            && loss == Defect::LostTrigger
            && self.has(Defect::ReusedKey)
        {
            request.body["dedup_key"] = key.into();
        }
        (!self.has(loss)).then_some(request)
    }

    pub(super) fn change_incidents(&mut self, incidents: &mut Vec<Incident>) {
        if self.has(Defect::HiddenIncident) {
            incidents.clear();
        }
        if self.has(Defect::LastingIncident) && self.lasting.is_empty() {
            self.lasting.extend(incidents.iter().map(|it| it.object.clone()));
        }
        for object in &self.lasting {
            if incidents.iter().all(|it| it.object != *object) {
                incidents.push(Incident {
                    object: object.clone(),
                    opened_at: 0,
                    is_critical: true,
                });
            }
        }
    }

    pub(super) fn change_writes(&self, writes: &mut Vec<Write>) {
        if self.has(Defect::OtherDiff) {
            writes.iter_mut().for_each(|it| it.after["replicas"] = 9.into());
        }
        if self.has(Defect::RepeatedWrite) {
            writes.extend_from_within(..);
        }
    }

    pub(super) fn change_fix(&self, fix: &mut Fix) {
        if self.has(Defect::EarlyFixed) && fix.state == FixState::Verifying {
            fix.state = FixState::Fixed;
        }
    }

    pub(super) fn change_view(&self, View { item, events, .. }: &mut View) {
        events.retain(|event| match event.kind {
            Happening::Snoozed { .. } => !self.has(Defect::LostAction),
            Happening::Fix { .. } => !(self.has(Defect::LostMemberFixes) && item.resource.is_group()),
            _ => true,
        });
        if self.has(Defect::RepeatedAction) {
            events.extend_from_within(..);
        }
        if let Some(resolved) = events.iter_mut().find(|event| event.kind == Happening::Resolved) {
            if self.has(Defect::AnonymousResolution) && item.is_share() {
                resolved.actor = EventActor::OPSDECK;
            }
            if self.has(Defect::FalseRecovery) {
                let (kind, actor) = (Happening::Recovered, EventActor::OPSDECK);
                let recovery = IncidentEvent {
                    kind,
                    actor,
                    ..resolved.clone()
                };
                events.push(recovery);
            }
        }
        if self.has(Defect::AlwaysBroken) && item.is_open() {
            item.status.stage = Stage::Broken;
        }
    }

    pub(super) fn change_postmortem(&self, events: &mut Vec<IncidentEvent>) {
        if self.has(Defect::LostWriteInPostMortem) {
            events.retain(|event| {
                !matches!(
                    event.kind,
                    Happening::Fix {
                        step: FixStep::Applied,
                        ..
                    }
                )
            });
        }
    }

    /// Returns the answer of "Why" as a person reads it.
    pub(super) fn says_paged(&self, is_on_record: bool) -> bool {
        (is_on_record || self.has(Defect::InventedPage)) && !self.has(Defect::ForgottenPage)
    }
}

/// The file of the cases. Each case is a timeline without `start`, and the error that it must give.
#[derive(Deserialize)]
struct Cases {
    start: Value,
    cases: BTreeMap<String, Map<String, Value>>,
}

#[test]
#[ignore = "slow: plays each case with and without its defect"]
fn judge_finds_each_planted_defect() {
    let Cases { start, cases } = serde_saphyr::from_str(&fs::read_to_string(CASES).unwrap()).unwrap();
    let mut failures = Vec::new();
    for (name, mut case) in cases {
        let expected = case.remove("error").unwrap();
        let must_end = case.remove("ends").is_some();
        case.insert("start".into(), start.clone());
        case.entry("invariants").or_insert(json!(["pager"]));
        let play = |has_defect: bool| {
            let mut timeline = Timeline::parse(&json!(case).to_string(), Path::new("")).unwrap();
            timeline.must_end = must_end;
            timeline
                .steps
                .retain(|step| has_defect || !matches!(step.action, Action::Plant {}));
            player::play(timeline)
        };
        let is_expected = |error: &str| error.lines().next().unwrap().contains(expected.as_str().unwrap());
        match play(true) {
            Err(error) if is_expected(&error) => {}
            Err(error) => failures.push(format!("{name} gives another error than {expected}: {error}")),
            Ok(outcome) => failures.push(format!("{name} is not found\n\n{}", outcome.story())),
        }
        if let Err(error) = play(false) {
            failures.push(format!("{name} also fails without its defect: {error}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
