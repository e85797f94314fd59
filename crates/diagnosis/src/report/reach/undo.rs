//! The commands that take a write back.

use jiff::SignedDuration;

use super::Reaches;
use crate::{
    changes::writes::{Write, WriteKind},
    facts::{
        Index,
        metadata::{created, label, namespace},
        revisions::{self, can_roll_back},
    },
    model::{Change, Command, Remedy, Verb},
};

/// Helm stores a revision, runs its hooks, and then writes the objects.
const HOOK_TIME: SignedDuration = SignedDuration::from_mins(5);

impl Reaches<'_> {
    /// Returns None unless one command can restore the earlier state without showing a credential.
    pub fn undo(&self, write: &Write, changes: &[Change]) -> Option<Command> {
        let (index, object) = (&self.0, &write.object);
        if changes.iter().any(|change| change.manager.as_deref() == Some("helm"))
            && let Some(command) = helm_rollback(index, write)
        {
            return Some(command);
        }
        if write.kind == WriteKind::Rollout {
            // The pods of the earlier revision would read the same configuration.
            if changes.iter().all(Change::is_restart) || !can_roll_back(index, object) {
                return None;
            }
            let revision = revisions::of(index, index.workload(object)?).get(1)?.number?;
            return Some(Command::rollback(object, revision));
        }
        if write.kind == WriteKind::Deletion {
            return None;
        }
        let fields = changes.iter().map(|it| Some((it.field.clone(), it.earlier.clone()?)));
        let remedy = Remedy::Revert {
            resource: object.clone(),
            fields: fields.collect::<Option<_>>()?,
            subject: changes.first()?.subject(),
            restarts: Vec::new(),
        };
        remedy.command(index)
    }
}

/// Returns None if several releases can have made the write.
fn helm_rollback(index: &Index<'_>, write: &Write) -> Option<Command> {
    let place = write.object.namespace.as_str();
    let secrets = index.cluster.secrets.iter().map(|secret| &**secret);
    let mut recent = secrets.filter(|secret| {
        let age = created(secret).map(|time| write.time.duration_since(time));
        namespace(secret) == place
            && label(secret, "owner") == Some("helm")
            && matches!(label(secret, "status"), Some("deployed" | "failed"))
            && age.is_some_and(|age| (SignedDuration::ZERO..=HOOK_TIME).contains(&age))
    });
    let first = recent.next()?;
    let rest: Vec<_> = recent.collect();
    let name = label(first, "name")?;
    if rest.iter().any(|other| label(other, "name") != Some(name)) {
        return None;
    }
    let all = rest.into_iter().chain([first]);
    let revision = all.filter_map(|it| label(it, "version")?.parse::<u32>().ok()).max()?;
    let earlier = revision.checked_sub(1).filter(|number| *number > 0)?;
    Some(Verb::HelmRollback.within(place, &[name, &earlier.to_string()]))
}
