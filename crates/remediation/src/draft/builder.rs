//! Collects the operations of a fix, and keeps them within its namespace.

use super::{Draft, FixContext, Step, changes, is_restart, push_new};
use crate::{
    Caution, Check, ObjectRef, Operation, PreparedFix, Request, Rights, Risk, Selector, Version, Wait, actions,
    effects, fields,
    object::{Object as _, api_group, known_kind},
    precondition::fingerprint,
    prepared::digest,
    progress::has_rollout,
    reads::{Objects, Stop, refuse},
    revisions::{Revisions, is_pod_of},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, WorkloadKind, phrase, remark::FixEffect};
use opsdeck_diagnosis::ResourceRef;
use serde_json::{Map, Value, json};

/// The limit for the value of a label, which the name of a Job becomes.
const MAX_JOB_NAME: usize = 63;
/// A container that crashes can be ready for a moment after each restart.
const RECENT_RESTART: SignedDuration = SignedDuration::from_mins(1);

pub(crate) struct Builder<'a> {
    pub(crate) objects: &'a Objects,
    pub(crate) context: FixContext<'a>,
    pub(crate) fix: PreparedFix,
    pub(crate) steps: Vec<Step>,
    /// Applies to the next step only.
    pub(crate) wait: Wait,
    /// The reason why the steps of the present action cannot be undone.
    pub(crate) no_undo: Option<&'static str>,
}

impl<'a> Builder<'a> {
    pub(crate) fn new(target: &ResourceRef, mut context: FixContext<'a>, objects: &'a Objects) -> Self {
        if target.kind == "Node" {
            context.namespace = "";
        }
        Self {
            objects,
            context,
            fix: PreparedFix {
                target: target.clone(),
                ..PreparedFix::default()
            },
            steps: Vec::new(),
            wait: Wait::Nothing,
            no_undo: None,
        }
    }

    /// Returns the target as the earlier steps leave it.
    pub(crate) fn target(&self) -> Result<Value, Stop> {
        self.current(&self.target_ref()?)
    }

    pub(crate) fn target_ref(&self) -> Result<ObjectRef, Stop> {
        let ResourceRef {
            kind,
            namespace,
            name,
            group,
        } = &self.fix.target;
        let mut object = ObjectRef::new(kind, namespace, name);
        // Opsdeck's own resources decide who may approve.
        let is_allowed = self.context.is_from_rules && group != opsdeck_resources::GROUP;
        if group.is_empty() || (is_allowed && api_group(&object.api_version) == group) {
            return Ok(object);
        }
        object.api_version = format!("{group}/{}", ObjectRef::ANY_VERSION);
        if !is_allowed || object.custom_api().is_none() {
            return refuse(phrase!("Fixes cannot change objects of kind {kind}.{group}."));
        }
        Ok(ObjectRef::of(&self.current(&object)?))
    }

    /// Returns an object of the namespace as the earlier steps leave it.
    pub(crate) fn get(&self, kind: &str, name: &str) -> Result<Value, Stop> {
        self.current(&ObjectRef::new(kind, self.context.namespace, name))
    }

    /// Returns the live objects of a kind in the namespace of the fix.
    pub(crate) fn list(&self, kind: &'static str) -> Result<&'a [Value], Stop> {
        let all = Selector::Labels(String::new());
        self.objects.list(kind, self.context.namespace, all)
    }

    pub(crate) fn current(&self, object: &ObjectRef) -> Result<Value, Stop> {
        match self.find(object)? {
            Some(found) => Ok(found),
            None => refuse(phrase!("{object} does not exist. Check its name.")),
        }
    }

    pub(crate) fn find(&self, object: &ObjectRef) -> Result<Option<Value>, Stop> {
        match self.context.namespace {
            _ if object.kind == "Node" => {}
            "" if object.namespace.is_empty() && object.kind == self.fix.target.kind => {}
            "" => {
                return refuse(phrase!(
                    "A fix of a node cannot use {object}, which belongs to a namespace."
                ));
            }
            namespace if namespace != object.namespace => {
                return refuse(phrase!("{object} is not in the namespace of the fix, {namespace}."));
            }
            _ => {}
        }
        let earlier = self.steps.iter().rfind(|step| step.operation.object == *object);
        match earlier.map(|step| (&step.operation.request, &step.after)) {
            Some((Request::Patch { .. }, after)) => Ok(Some(after.clone())),
            None | Some((Request::Exec { .. }, _)) => Ok(self.objects.find(object)?.cloned()),
            Some(_) => refuse(phrase!(
                "An earlier action replaces, creates or deletes {object}. Propose the later actions as a fix of their own."
            )),
        }
    }

    /// Returns the node of the incident: the target, or a node that hosts one of its pods.
    pub(crate) fn node(&self, name: &str) -> Result<Value, Stop> {
        let target = self.target()?;
        let is_related = match target.kind() {
            "Node" => target.name() == name,
            _ => (self.objects.pods(&target)?.iter()).any(|pod| pod.text("/spec/nodeName") == name),
        };
        if !is_related {
            return refuse(phrase!(
                "Node {name} is not the node of this incident, and hosts no pod of {}.",
                target.label()
            ));
        }
        self.get("Node", name)
    }

    /// Returns a name for a new Job that is the same each time the fix is prepared.
    pub(crate) fn job_name(&self, base: &str, purpose: &str) -> String {
        let suffix = format!(
            "-{purpose}-{}",
            &digest(json!([self.context.key, self.steps.len()]))[..8]
        );
        let base: String = base.chars().take(MAX_JOB_NAME - suffix.len()).collect();
        format!("{}{suffix}", base.trim_end_matches(['-', '.']))
    }

    pub(crate) fn warn(&mut self, warning: impl Into<Phrase>) {
        push_new(&mut self.fix.warnings, self.fix.phrases.add(warning.into()));
    }

    pub(crate) fn require_person(&mut self, caution: Caution) {
        self.fix.caution = self.fix.caution.max(Some(caution));
    }

    pub(crate) fn raise(&mut self, risk: Risk, rights: Rights) {
        self.fix.risk = self.fix.risk.max(risk);
        self.fix.rights = self.fix.rights.max(rights);
    }

    /// Adds the patch that turns an object into `after`. Returns its step, unless nothing changes
    /// or the patch joins the previous one.
    pub(crate) fn patch(&mut self, mut title: Phrase, after: Value) -> Result<Option<&mut Step>, Stop> {
        let object = ObjectRef::of(&after);
        let mut before = self.current(&object)?;
        if changes(&before, &after).is_empty() {
            return Ok(None);
        }
        // Consecutive changes become one request, and so one rollout. Two scale actions do not.
        let previous = self.steps.pop_if(|previous| {
            let scales_twice = previous.before.replicas() != before.replicas() && before.replicas() != after.replicas();
            previous.operation.object == object
                && matches!(previous.operation.request, Request::Patch { .. })
                && !(scales_twice && self.wait == Wait::Proven)
        });
        let is_joined = previous.is_some();
        if let Some(previous) = previous {
            title = join_titles([self.fix.phrases.get(&previous.operation.title), title]);
            (self.wait, before) = (previous.operation.wait, previous.before);
        }
        let fields = changes(&before, &after);
        let is_first = !self.steps.iter().any(|step| step.operation.object == object);
        let version = is_first.then(|| Version::of(&before, &fields));
        // The pods have to start again after an undo of their configuration.
        let follows_undo = self.steps.iter().any(|step| step.operation.is_reversible);
        let is_reversible = match fields.iter().all(is_restart) {
            true => follows_undo,
            false => is_joined || self.no_undo.is_none(),
        };
        let check = check_of_patch(&before, &after);
        let live = self.objects.find(&object)?.cloned().unwrap_or_default();
        let step = self.add(title, &before, Request::Patch { fields }, check, is_reversible);
        (step.operation.version, step.live, step.after) = (version, live, after);
        Ok((!is_joined).then_some(step))
    }

    pub(crate) fn create(&mut self, title: Phrase, manifest: Value) {
        let check = match manifest.kind() {
            "Job" => Check::JobComplete,
            _ if has_rollout(&manifest) => Check::Rollout,
            _ => Check::Written,
        };
        let request = Request::Create {
            manifest: manifest.clone(),
        };
        let step = self.add(title, &manifest, request, check, self.no_undo.is_none());
        (step.live, step.before) = (Value::Null, Value::Null);
    }

    pub(crate) fn delete(&mut self, object: &Value, force: bool, check: Check) {
        let title = match force {
            true => phrase!("Force-delete {}", object.label()),
            false => phrase!("Delete {}", object.label()),
        };
        self.add(title, object, Request::Delete { force }, check, false);
    }

    /// Shows the keys that change, and never their values.
    pub(crate) fn copy_secret(&mut self, source: &Value, secret: &Value) {
        let keys = source["data"].as_object().into_iter().flat_map(Map::keys);
        let keys: Vec<_> = keys.filter(|key| source["data"][key] != secret["data"][key]).collect();
        if keys.is_empty() {
            return;
        }
        let request = Request::CopySecret {
            source: source.name().into(),
            source_fingerprint: fingerprint(source),
        };
        let title = phrase!("Copy the values of {} into {}", source.label(), secret.label());
        let step = self.add(title, secret, request, Check::Written, false);
        (step.before, step.after) = (json!({}), json!({}));
        for key in keys {
            if !secret["data"][key].is_null() {
                step.before["data"][key] = "(hidden)".into();
            }
            step.after["data"][key] = format!("(from {})", source.label()).into();
        }
    }

    pub(crate) fn add(
        &mut self,
        title: Phrase,
        object: &Value,
        request: Request,
        check: Check,
        is_reversible: bool,
    ) -> &mut Step {
        let rights = match check {
            // The right to sync is a switch of its own.
            Check::Synced => Rights::Workloads,
            _ => known_kind(object.kind()).map_or(Rights::All, |kind| kind.rights),
        };
        self.raise(Risk::Low, rights);
        let operation = Operation {
            title: self.fix.phrases.add(title),
            object: ObjectRef::of(object),
            uid: object.uid().into(),
            fingerprint: fingerprint(object),
            request,
            wait: std::mem::take(&mut self.wait),
            check,
            is_reversible,
            ..Operation::default()
        };
        let index = self.steps.len();
        self.steps.push(Step {
            operation,
            live: object.clone(),
            before: object.clone(),
            after: object.clone(),
            command: None,
            undo_command: None,
            no_undo: self.no_undo.filter(|_| !is_reversible),
        });
        &mut self.steps[index]
    }

    pub(crate) fn finish(mut self) -> Result<Draft, Stop> {
        self.no_undo = None;
        for step in std::mem::take(&mut self.steps) {
            let is_deletion = |step: &Step| step.operation.request == Request::Delete { force: false };
            let mut deletions = self.steps.iter().filter(|earlier| is_deletion(earlier));
            if is_deletion(&step) && deletions.any(|earlier| earlier.operation.uid == step.operation.uid) {
                continue;
            }
            let is_update =
                WorkloadKind::keeps_failing_pods(step.before.kind()) && step.before.template() != step.after.template();
            let updated = is_update.then(|| step.after.clone());
            self.steps.push(step);
            if let Some(set) = updated {
                self.delete_stuck_pods(&set)?;
            }
        }
        let is_held =
            |step: &Step| step.before["metadata"]["annotations"][opsdeck_diagnosis::HOLD_ANNOTATION].is_string();
        let mut changes = self
            .steps
            .iter()
            .filter(|it| !matches!(it.operation.request, Request::Exec { .. }));
        self.fix.is_held = changes.any(is_held);
        let mut specs = self.fix.actions.iter().filter_map(|it| actions::find(&it.action));
        let is_rollback = specs.any(|spec| spec.is_rollback());
        for (kind, text) in effects::of(&self.steps, is_rollback, self.objects)? {
            let text = self.fix.phrases.add(text);
            push_new(&mut self.fix.effects, FixEffect { kind, text });
        }
        let FixContext { cluster, namespace, .. } = self.context;
        Ok(Draft {
            namespace_credentials: cluster.map(|it| it.credentials(namespace)).unwrap_or_default(),
            is_from_rules: self.context.is_from_rules,
            fix: self.fix,
            steps: self.steps,
        })
    }

    /// A StatefulSet updates no pod while one is not ready, not even that pod. See
    /// <https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback>.
    fn delete_stuck_pods(&mut self, set: &Value) -> Result<(), Stop> {
        let revisions = Revisions::read(set, self.objects)?;
        let restored = revisions.all.iter().find(|revision| revision.has_template_of(set));
        let partition = set.number("/spec/updateStrategy/rollingUpdate/partition");
        for pod in self.objects.pods(set)? {
            let is_updated = restored.is_some_and(|revision| is_pod_of(pod, &revision.name));
            let ordinal = pod.name().rsplit('-').next().and_then(|ordinal| ordinal.parse().ok());
            let is_deleted = pod.is_terminating() || self.steps.iter().any(|step| step.operation.uid == pod.uid());
            if is_stuck(pod, self.context.time) && !is_updated && !is_deleted && ordinal >= Some(partition) {
                // Otherwise the controller can create the pod again from the old template.
                self.wait = Wait::Observed;
                self.delete(pod, false, Check::Gone);
            }
        }
        Ok(())
    }
}

fn is_stuck(pod: &Value, now: Timestamp) -> bool {
    let has_just_restarted = pod.items("/status/containerStatuses").iter().any(|status| {
        let ended = status.text("/lastState/terminated/finishedAt").parse::<Timestamp>();
        ended.is_ok_and(|ended| now.duration_since(ended) < RECENT_RESTART)
    });
    pod.condition("Ready").is_none() || has_just_restarted
}

fn check_of_patch(before: &Value, after: &Value) -> Check {
    let differs = |pointer| before.at(pointer) != after.at(pointer);
    let changes_pods = !fields::changes(before.template(), after.template()).is_empty();
    match after.kind() {
        _ if has_rollout(after) => match changes_pods || differs("/spec/replicas") || differs("/spec/paused") {
            true => Check::Rollout,
            false => Check::Observed,
        },
        "HorizontalPodAutoscaler" => Check::Autoscaler,
        "PersistentVolumeClaim" => Check::ClaimResized,
        "Job" if *after.at("/spec/suspend") == true => Check::JobIdle,
        "Job" => Check::JobRunning,
        _ => Check::Written,
    }
}

/// Joins titles that each start with a capital letter.
pub(crate) fn join_titles(titles: impl IntoIterator<Item = Phrase>) -> Phrase {
    let mut titles = titles.into_iter();
    let first = titles.next();
    Phrase::join(first.into_iter().chain(titles.map(Phrase::into_clause)), ", then ")
}
