//! The actions without an API server.

mod argo_cd;
mod descriptions;
mod diff;
mod effects;
mod field;
mod field_model;
mod installation;
mod objects;
mod operations;
mod owners;
mod params;
mod privileges;
mod progress;
mod remedies;
mod stated;
mod stored;

use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{
    Draft, DryRun, FixContext, LineChange, ObjectRef, Objects, PreparedFix, Query, Refusal, Request, Stop, actions,
    fields,
};
use opsdeck_resources::Action;
use serde_json::Value;

/// The objects of a cluster. The first one is the target.
struct World(Vec<Value>);

impl World {
    fn decide<T>(&self, decision: impl Fn(&Objects) -> Result<T, Stop>) -> Result<T, Refusal> {
        let mut objects = Objects::default();
        loop {
            let query = match decision(&objects) {
                Ok(decided) => return Ok(decided),
                Err(Stop::Refused(refusal)) => return Err(refusal),
                Err(Stop::Needs(query)) => query,
            };
            let found = self.0.iter().filter(|object| {
                let object = ObjectRef::of(object);
                match &query {
                    Query::Get(wanted) => object == *wanted,
                    Query::List { kind, namespace, .. } => {
                        kind.split('.').next() == Some(&object.kind)
                            && (namespace.is_empty() || object.namespace == *namespace)
                    }
                }
            });
            let found = found.cloned().collect();
            objects.insert(query, Ok(found));
        }
    }

    fn finish(&self, draft: impl Fn(&Objects) -> Result<Draft, Stop>) -> Result<PreparedFix, Refusal> {
        let draft = self.decide(draft)?;
        let dry_runs = draft.steps.iter().map(|_| DryRun::Skipped).collect();
        draft.finish(dry_runs)
    }

    fn prepare_all(&self, actions: &[Action]) -> Result<PreparedFix, Refusal> {
        let target = ObjectRef::of(&self.0[0]);
        let target = ResourceRef {
            kind: target.kind,
            namespace: target.namespace,
            name: target.name,
            group: String::new(),
        };
        let context = FixContext {
            namespace: if target.namespace == "opsdeck" {
                "opsdeck"
            } else {
                "shop"
            },
            ..context()
        };
        self.finish(|objects| actions::resolve(&target, actions, context, objects))
    }

    fn prepare(&self, kind: &str, params: &[(&str, &str)]) -> PreparedFix {
        self.prepare_all(&[action(kind, params)]).unwrap()
    }

    fn refusal(&self, kind: &str, params: &[(&str, &str)]) -> String {
        self.prepare_all(&[action(kind, params)]).unwrap_err().reason.into()
    }

    fn undo(&self, fix: &PreparedFix) -> Result<PreparedFix, Refusal> {
        self.finish(|objects| opsdeck_remediation::undo(fix, fix.operations.len(), context(), objects))
    }

    /// Applies the patches of a fix.
    fn patch(&mut self, fix: &PreparedFix) {
        for operation in &fix.operations {
            let object = self
                .0
                .iter_mut()
                .find(|object| ObjectRef::of(object) == operation.object);
            if let (Request::Patch { fields: changes }, Some(object)) = (&operation.request, object) {
                for change in changes {
                    assert!(fields::set(object, &change.path, change.to.clone()));
                }
            }
        }
    }
}

fn context() -> FixContext<'static> {
    FixContext {
        namespace: "shop",
        own_namespace: "opsdeck",
        key: "plan-1",
        time: "2026-09-23T12:00:00Z".parse().unwrap(),
        dry_run: false,
        is_from_rules: false,
        cluster: None,
    }
}

fn action(kind: &str, params: &[(&str, &str)]) -> Action {
    Action {
        action: kind.into(),
        params: params
            .iter()
            .map(|&(name, value)| (name.into(), value.into()))
            .collect(),
    }
}

fn titles(fix: &PreparedFix) -> Vec<&str> {
    fix.operations.iter().map(|operation| &*operation.title).collect()
}

/// Returns the changed lines of all operations, without their indentation.
fn changed_lines(fix: &PreparedFix) -> Vec<String> {
    let lines = fix.operations.iter().flat_map(|operation| &operation.diff);
    let changed = lines.filter_map(|line| match line.change {
        LineChange::Unchanged => None,
        LineChange::Removed => Some(format!("- {}", line.text.trim())),
        LineChange::Added => Some(format!("+ {}", line.text.trim())),
    });
    changed.collect()
}

#[track_caller]
fn assert_contains(text: &str, part: &str) {
    assert!(text.contains(part), "{text:?} lacks {part:?}");
}
