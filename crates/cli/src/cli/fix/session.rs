//! Works through the problems in rounds. A fix starts when it is confirmed, beside the others.

mod investigation;

use super::{
    FixArgs,
    attempt::Runner,
    releases,
    result::{Item, Outcome, Report, ShownFix},
    scope::{self, Scope},
    team::{Decisions, STOPPED_BY_FREEZE},
};
use crate::cli::{diagnose::finding::add_context_to_advice, question::ask};
use futures_util::{StreamExt as _, stream::FuturesOrdered};
use jiff::Timestamp;
use opsdeck_cluster::executor::{FixCluster as _, FixContext};
use opsdeck_diagnosis::{Cause, Finding, ResourceRef};
use opsdeck_domain::{
    fixes::{
        Observed, Plan,
        alternatives::MAX_OFFERS,
        remarks::{Opinion, Remarks, is_note_in},
        view,
        waiting::ENDS_AUTHENTICATION,
    },
    incidents::evidence::basis::basis,
};
use opsdeck_remediation::{
    Caution, PreparedFix, Risk,
    propose::{Proposal, proposals, treats_symptom},
};
use opsdeck_store::fixes::commands::add_context_to_pipeline;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    io::{self, IsTerminal as _},
    mem,
    pin::pin,
    rc::Rc,
    time::Duration,
};
use tokio::time::Instant;

/// A fix can uncover another problem, and a failed one can have an alternative.
const MAX_ROUNDS: usize = MAX_OFFERS + 1;
/// New problems often end by themselves. They are waited for if they settle within this time.
const MAX_SETTLE_WAIT: Duration = Duration::from_secs(75);

/// A problem with the proposals that were not tried yet.
#[derive(Debug)]
struct Problem {
    finding: Finding,
    proposals: VecDeque<Proposal>,
    /// The number of proposals that were taken up.
    offers: usize,
    applied: Vec<PreparedFix>,
    /// False if a model has written the actions.
    is_from_rules: bool,
    /// The reason of a model for the proposal.
    opinion: Option<Opinion>,
}

/// A fix that the user has confirmed.
struct Confirmed {
    problem: Problem,
    fix: PreparedFix,
    shown: ShownFix,
    /// The rejected fixes with the same change, which the user knew of.
    overruled: Vec<Plan>,
}

#[derive(Debug)]
pub(super) struct Session<'a> {
    args: &'a FixArgs,
    scope: Scope,
    runner: Rc<Runner>,
    items: Vec<Item>,
    /// The objects whose problems were taken up.
    seen: BTreeSet<ResourceRef>,
    /// The problems for the next round.
    queue: Vec<Problem>,
}

impl<'a> Session<'a> {
    pub(super) fn new(args: &'a FixArgs, scope: Scope, runner: Runner) -> Self {
        Self {
            args,
            scope,
            runner: Rc::new(runner),
            items: Vec::new(),
            seen: BTreeSet::new(),
            queue: Vec::new(),
        }
    }

    pub(super) async fn run(mut self) -> Report {
        let interrupted = self.runner.interrupted.clone();
        for _ in 0..MAX_ROUNDS {
            interrupted.run_until_cancelled(self.find_problems()).await;
            if self.queue.is_empty() || interrupted.is_cancelled() {
                break;
            }
            for (confirmed, outcome, message) in self.run_round().await {
                self.conclude(confirmed, outcome, &message).await;
            }
        }
        interrupted.run_until_cancelled(self.add_unfinished_releases()).await;
        self.report()
    }

    async fn add_unfinished_releases(&mut self) {
        let targets = self.items.iter().filter_map(|item| Some(&item.fix.as_ref()?.target));
        for object in BTreeSet::from_iter(targets.chain(self.scope.object()).cloned()) {
            if let Some(mut finding) = releases::unfinished(&self.runner, &object).await
                && self.seen.insert(finding.resource.clone())
            {
                let message = "Only Helm can repair its release.";
                self.runner.output.problem(&finding);
                add_context_to_advice(&self.args.connection.access(), &mut finding);
                self.runner.output.advice(message, &finding);
                self.finish(finding, None, Outcome::NoFix, message);
            }
        }
    }

    /// Queues the new problems. Without any, waits for those that are about to settle, and for the
    /// repairs of others.
    async fn find_problems(&mut self) {
        let deadline = Instant::now() + MAX_SETTLE_WAIT;
        let (mut awaited, mut announced) = (None, BTreeSet::new());
        loop {
            let snapshot = self.runner.observer.latest();
            let settles_soon = |finding: &&Finding| finding.cause.settle_time() < MAX_SETTLE_WAIT;
            let new = self.unsettled(&snapshot).find(settles_soon);
            let is_late = Instant::now() >= deadline;
            // A problem never settles if its pods are created again and again.
            let lasting = new.filter(|finding| is_late && awaited.as_ref() == Some(&finding.resource));
            let mut awaits_repair = false;
            for finding in self.problems(&snapshot).into_iter().chain(lasting) {
                let repair = self.runner.observer.repair(&snapshot, &finding.resource);
                if let Some(text) = repair.filter(|_| !self.seen.contains(&finding.resource)) {
                    if announced.insert(finding.resource.clone()) {
                        self.runner.output.problem(finding);
                        self.runner.output.step(&finding.resource, &text);
                    }
                    awaits_repair = !self.args.dry_run;
                    if self.args.dry_run {
                        self.seen.insert(finding.resource.clone());
                        self.finish(finding.clone(), None, Outcome::Skipped, &text);
                    }
                } else if self.seen.insert(finding.resource.clone()) {
                    self.queue.push(Problem {
                        proposals: proposals(finding, &snapshot.cluster).into(),
                        finding: finding.clone(),
                        offers: 0,
                        applied: Vec::new(),
                        is_from_rules: true,
                        opinion: None,
                    });
                }
            }
            if awaits_repair && self.queue.is_empty() && self.runner.observer.next().await.is_some() {
                continue;
            }
            let Some(new) = new.filter(|_| self.queue.is_empty() && !self.args.dry_run && !is_late) else {
                return;
            };
            if awaited.is_none() {
                let text = format!(
                    "A problem has just begun: {}. Waiting whether it ends by itself.",
                    new.title()
                );
                self.runner.output.step(&new.resource, &text);
                awaited = Some(new.resource.clone());
            }
            self.runner.observer.next().await;
        }
    }

    /// Returns the problems of the scope. Those of a named object need not settle.
    fn problems<'s>(&self, snapshot: &'s Observed) -> Vec<&'s Finding> {
        let unsettled = snapshot.diagnosis.unsettled.iter();
        let unsettled = unsettled.filter(|_| self.scope.object().is_some());
        let findings = snapshot.diagnosis.findings.iter().chain(unsettled);
        findings
            .filter(|finding| self.scope.covers(finding, &snapshot.cluster))
            .collect()
    }

    fn unsettled<'s>(&self, snapshot: &'s Observed) -> impl Iterator<Item = &'s Finding> {
        let unsettled = snapshot.diagnosis.unsettled.iter();
        unsettled
            .filter(|finding| !self.seen.contains(&finding.resource) && self.scope.covers(finding, &snapshot.cluster))
    }

    /// Returns the confirmed fixes of the queue with their results.
    async fn run_round(&mut self) -> Vec<(Confirmed, Outcome, String)> {
        let runner = self.runner.clone();
        let run = async |confirmed: Confirmed| {
            let (outcome, message) = runner
                .run(&confirmed.problem.finding, &confirmed.fix, &confirmed.overruled)
                .await;
            runner.output.result(&confirmed.shown, outcome, &message);
            (confirmed, outcome, message)
        };
        let (mut running, mut ended, mut targets) = (FuturesOrdered::new(), Vec::new(), BTreeSet::new());
        for problem in mem::take(&mut self.queue) {
            // One fix for each object at a time. It can end both problems.
            if problem
                .proposals
                .front()
                .is_some_and(|first| targets.contains(&first.target))
            {
                self.seen.remove(&problem.finding.resource);
                continue;
            }
            let finding = problem.finding.clone();
            let answer = {
                let mut asking = pin!(runner.interrupted.run_until_cancelled(self.confirm(problem)));
                loop {
                    tokio::select! {
                        answer = &mut asking => break answer,
                        Some(result) = running.next() => ended.push(result),
                    }
                }
            };
            match answer {
                Some(Some(confirmed)) => {
                    targets.insert(confirmed.fix.target.clone());
                    running.push_back(run(confirmed));
                }
                Some(None) => {}
                None => self.finish(finding, None, Outcome::Skipped, "Interrupted. Nothing was changed."),
            }
        }
        ended.extend(running.collect::<Vec<_>>().await);
        ended
    }

    /// Shows a problem with its best fix that the API server accepts, and asks for confirmation.
    async fn confirm(&mut self, mut problem: Problem) -> Option<Confirmed> {
        let output = self.runner.output;
        let mut failure = (Outcome::NoFix, "Opsdeck knows no safe fix.".to_owned());
        while let Some(Proposal {
            target,
            actions,
            reason,
            ..
        }) = problem.proposals.pop_front()
        {
            problem.offers += 1;
            let (time, observed) = (Timestamp::now(), self.runner.observer.latest());
            let context = FixContext {
                namespace: &target.namespace,
                own_namespace: "",
                key: &time.as_nanosecond().to_string(),
                time,
                dry_run: true,
                is_from_rules: problem.is_from_rules,
                cluster: Some(&observed.cluster),
            };
            let mut fix = match self.runner.executor.prepare(&target, &actions, context).await {
                Ok(fix) if problem.applied.iter().any(|other| other.is_same_change(&fix)) => continue,
                Ok(fix) if fix.ends_authentication => {
                    failure = (Outcome::Refused, ENDS_AUTHENTICATION.to_owned());
                    continue;
                }
                Ok(fix) => fix,
                Err(error) => {
                    failure = (Outcome::Refused, format!("The fix cannot run: {error}"));
                    continue;
                }
            };
            fix.advise_on_release(Some(&self.runner.observer.latest().cluster));
            let mut shown = ShownFix::new(&fix, &reason);
            for command in shown.commands.iter_mut().chain(&mut shown.undo_commands) {
                add_context_to_pipeline(&self.args.connection.access(), command);
            }
            let decisions = self.runner.team.decisions(&problem.finding, &fix).await;
            shown
                .warnings
                .extend(self.runner.team.warnings(&problem.finding, &decisions).await);
            // Printed together, so that the progress of other fixes does not come in between.
            if !self.args.investigate {
                output.problem(&problem.finding);
            }
            let Some((outcome, message)) = self.review(&fix, &mut shown, &problem, &decisions).await else {
                let overruled = decisions.rejected.unwrap_or_default();
                return Some(Confirmed {
                    problem,
                    fix,
                    shown,
                    overruled,
                });
            };
            output.not_applied(&message, &shown.commands);
            self.finish(problem.finding, Some(shown), outcome, &message);
            return None;
        }
        output.problem(&problem.finding);
        add_context_to_advice(&self.args.connection.access(), &mut problem.finding);
        output.advice(&view::masked(&failure.1), &problem.finding);
        // Otherwise the failed fix stays the result of the problem.
        if problem.applied.is_empty() {
            self.finish(problem.finding, None, failure.0, &failure.1);
        }
        None
    }

    /// Shows a fix with its remarks, and returns the reason why it is not applied. A note that is
    /// written while the question is open repeats the question once.
    async fn review(
        &self,
        fix: &PreparedFix,
        shown: &mut ShownFix,
        problem: &Problem,
        decisions: &Decisions,
    ) -> Option<(Outcome, String)> {
        let mut remarks = Remarks::default();
        if let Some(opinion) = &problem.opinion {
            remarks.add_opinion(opinion);
        }
        for is_repeated in [false, true] {
            let (observed, finding) = (self.runner.observer.latest(), &problem.finding);
            let start = finding.since.unwrap_or(observed.time);
            let mut found = Vec::from_iter(decisions.rejection(finding, fix));
            found.extend(fix.remarks(&observed.cluster, Some(finding), start, observed.time));
            let news = remarks.add(&found, &fix.target.namespace, observed.time);
            if is_repeated {
                if !news.iter().any(|it| is_note_in(it, &fix.target.namespace)) {
                    break;
                }
                self.runner
                    .output
                    .step(&fix.target, "Somebody has added a note. Read it first.");
            }
            shown.set_remarks(&remarks);
            self.runner.output.fix(shown);
            if let Some(reason) = self.objection(fix, &remarks, problem, decisions).await {
                return Some(reason);
            }
        }
        None
    }

    /// Returns the reason why a fix is not applied.
    async fn objection(
        &self,
        fix: &PreparedFix,
        remarks: &Remarks,
        problem: &Problem,
        decisions: &Decisions,
    ) -> Option<(Outcome, String)> {
        let target = &fix.target;
        let skip = |text: &str| Some((Outcome::Skipped, text.to_owned()));
        if !fix.is_checked_by_server {
            let text = format!("You may not make this change to {target}. Ask somebody who has the permission.");
            return Some((Outcome::Refused, text));
        }
        if self.args.dry_run {
            return Some((Outcome::Proposed, "Dry run. Nothing was changed.".into()));
        }
        if decisions.describe_freeze().is_some() && !self.args.ignore_freeze {
            return skip(&format!("Not applied. {STOPPED_BY_FREEZE}"));
        }
        if !self.args.yes {
            return match io::stdin().is_terminal() {
                true if ask("Apply this fix?", &target.to_string()).await => None,
                true => skip("Not applied."),
                false => skip("Not applied: there is no terminal to ask. Add --yes."),
            };
        }
        // Naming the object accepts a known risk. It does not show that anybody has read these.
        if fix.destroys_data() {
            return skip(
                "--yes does not apply to a fix that destroys data. To apply it, run the command without --yes.",
            );
        }
        if remarks.need_person() {
            return skip("--yes does not apply to a fix with remarks. To apply it, run the command without --yes.");
        }
        let (object, is_alternative) = (&problem.finding.resource, problem.offers > 1);
        let is_serving = problem.finding.cause.is_measured();
        let name = scope::confirming_object(fix, &problem.finding);
        let reason = match &fix.owner {
            _ if name.is_some() && self.scope.object() == name => return None,
            Some(owner) => format!("{owner} manages the object"),
            None if fix.risk == Risk::High => "its risk is high".into(),
            None if target.namespace != *self.scope.namespace.as_ref().unwrap_or(&object.namespace) => {
                "it changes another namespace".into()
            }
            None if (is_alternative || is_serving) && fix.caution == Some(Caution::Migration) => {
                "the image may have migrated data".into()
            }
            None => return None,
        };
        let advice = name.map_or("run the command without --yes.".into(), |it| {
            let namespace = if it.namespace.is_empty() { "" } else { " -n " };
            let (kind, flags) = (it.kind.to_lowercase(), self.args.connection.access().flags());
            format!(
                "name the object: opsdeck fix {kind}/{}{namespace}{} --yes{flags}",
                it.name, it.namespace
            )
        });
        skip(&format!("Left out by --yes, because {reason}. To apply it, {advice}"))
    }

    /// Notes the result of a fix, and prepares the next round.
    async fn conclude(&mut self, confirmed: Confirmed, outcome: Outcome, message: &str) {
        let mut problem = confirmed.problem;
        self.finish(problem.finding.clone(), Some(confirmed.shown), outcome, message);
        if treats_symptom(&confirmed.fix.actions) {
            problem
                .proposals
                .retain(|it| it.target != confirmed.fix.target || !treats_symptom(&it.actions));
        }
        problem.applied.push(confirmed.fix);
        if outcome == Outcome::Outdated {
            // The next round shows the new diff, if the problem is still there.
            let next = self.runner.observer.next();
            self.runner.interrupted.run_until_cancelled(next).await;
            self.seen.remove(&problem.finding.resource);
        } else if outcome.has_failed() && problem.applied.len() < MAX_OFFERS && !problem.proposals.is_empty() {
            self.queue.push(problem);
        }
    }

    fn finish(&mut self, problem: Finding, fix: Option<ShownFix>, result: Outcome, message: &str) {
        let message = view::masked(message);
        self.items.push(Item {
            problem,
            fix,
            result,
            message,
        });
    }

    fn report(self) -> Report {
        let snapshot = self.runner.observer.latest();
        let problems = self.problems(&snapshot).into_iter();
        let mut remaining: BTreeSet<&ResourceRef> = problems.map(|finding| &finding.resource).collect();
        let has_doubts_about = |object: &ResourceRef| {
            let releases = snapshot.diagnosis.findings.iter();
            let releases =
                releases.filter(|it| matches!(it.cause, Cause::HelmReleaseFailed | Cause::HelmReleasePending));
            let mut doubts = snapshot.diagnosis.unsettled.iter().chain(releases);
            snapshot.diagnosis.starting.contains(object) || doubts.any(|finding| finding.resource == *object)
        };
        let has_failed_fix = |object: &ResourceRef| {
            (self.items.iter()).any(|item| item.problem.resource == *object && item.result.has_failed())
        };
        let last_items: BTreeMap<_, _> = self.items.iter().map(|item| (&item.problem.resource, item)).collect();
        for (object, item) in last_items {
            match item.result {
                // An eviction is reported for some minutes after it.
                Outcome::Fixed if item.problem.cause == Cause::Evicted => remaining.remove(object),
                Outcome::Fixed => continue,
                Outcome::Reverted | Outcome::Overwritten => remaining.insert(object),
                Outcome::Inconclusive if self.runner.interrupted.is_cancelled() => remaining.insert(object),
                // After an undo, the problem takes some time to show again.
                _ if has_failed_fix(object) || has_doubts_about(object) => remaining.insert(object),
                _ => continue,
            };
        }
        let starting = snapshot
            .diagnosis
            .starting
            .iter()
            .filter(|workload| self.scope.contains(workload));
        let starting = starting.chain(self.unsettled(&snapshot).map(|finding| &finding.resource));
        let starting: BTreeSet<_> = starting.filter(|object| !self.seen.contains(object)).cloned().collect();
        let hints = snapshot.diagnosis.hints(&snapshot.cluster, snapshot.time);
        let hinted = hints.iter().map(|hint| &hint.resource);
        Report {
            hints: hinted.filter(|it| self.scope.contains(it)).cloned().collect(),
            remaining: remaining.len(),
            starting: starting.into_iter().collect(),
            unchecked: self.runner.observer.unchecked(),
            basis: basis(&snapshot.cluster, self.scope.namespace.as_deref()),
            interrupted: self.runner.interrupted.is_cancelled(),
            items: self.items,
        }
    }
}
