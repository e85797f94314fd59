//! Finds the Instance that handles incidents. An admin names it for Opsdeck. The operator uses the
//! first ready one and does not record which, so that is derived from labels of recent objects.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, instance::DrivesAiops, phrase};
pub use opsdeck_instances::InstanceName;

/// Older labels do not count.
pub const MAX_LABEL_AGE: SignedDuration = SignedDuration::from_hours(24);

/// How the Instance that handles incidents is chosen.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum InstanceChoice {
    #[default]
    ByOperator,
    /// `--aiops-instance` names it.
    Named(InstanceName),
    /// Opsdeck runs Instances, and `--aiops-instance` is not set.
    Unnamed,
}

/// An Issue or AIInsight with a label that names the Instance that created it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LabelledObject {
    /// Description of the object, such as `incident shop/checkout`.
    pub object: String,
    pub at: Timestamp,
    pub instance: InstanceName,
}

/// The result for all Instances.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ActiveInstance {
    /// The newest label names this Instance, and it is ready.
    Labelled(LabelledObject),
    /// The only ready Instance, without a recent label.
    OnlyReady(InstanceName),
    /// Number of ready Instances, without a recent label.
    Undecided(usize),
    NoneReady,
    Named(InstanceName),
    Unnamed,
}

// === impl ActiveInstance ===

impl ActiveInstance {
    /// `newest` is the newest object with a label, of any age.
    pub fn find(ready: &[InstanceName], newest: Option<&LabelledObject>, now: Timestamp) -> Self {
        let labelled = newest
            .filter(|labelled| now.duration_since(labelled.at) <= MAX_LABEL_AGE)
            .filter(|labelled| ready.contains(&labelled.instance));
        match (labelled, ready) {
            (Some(labelled), _) => Self::Labelled(labelled.clone()),
            (None, []) => Self::NoneReady,
            (None, [only]) => Self::OnlyReady(only.clone()),
            (None, several) => Self::Undecided(several.len()),
        }
    }

    /// Applies the choice of the admin. Without a name, only a recent label shows that an operator
    /// still uses an Instance.
    pub fn overridden_by(self, choice: &InstanceChoice) -> Self {
        match (choice, self) {
            (InstanceChoice::Named(name), _) => Self::Named(name.clone()),
            (InstanceChoice::ByOperator, found) | (_, found @ Self::Labelled(_)) => found,
            (InstanceChoice::Unnamed, _) => Self::Unnamed,
        }
    }

    /// Returns the result for one Instance with the reason.
    pub fn status_of(&self, instance: &InstanceName, ready: bool) -> (DrivesAiops, Phrase) {
        match self {
            Self::Labelled(labelled) => {
                let (drives, creator) = match labelled.instance == *instance {
                    true => (DrivesAiops::Yes, "This Instance".into()),
                    false => (DrivesAiops::No, Phrase::verbatim(&labelled.instance)),
                };
                let object = &labelled.object;
                let reason =
                    phrase!("{creator} is ready and created {object}, the latest object with an instance label.");
                (drives, reason)
            }
            Self::OnlyReady(active) if active == instance => (DrivesAiops::Yes, "No other Instance is ready.".into()),
            Self::OnlyReady(active) => (DrivesAiops::No, phrase!("Only {active} is ready.")),
            Self::Undecided(_) if !ready => (DrivesAiops::No, "This Instance is not ready, but others are.".into()),
            Self::Undecided(count) => (
                DrivesAiops::Unknown,
                phrase!(
                    "{count} Instances are ready. No object of the last 24 hours shows which one the operator uses."
                ),
            ),
            Self::NoneReady => (DrivesAiops::No, "No Instance is ready.".into()),
            Self::Named(named) if named != instance => (DrivesAiops::No, phrase!("--aiops-instance names {named}.")),
            Self::Named(_) if ready => (DrivesAiops::Yes, "--aiops-instance names this Instance.".into()),
            Self::Named(_) => (
                DrivesAiops::No,
                "--aiops-instance names this Instance, but it is not ready.".into(),
            ),
            Self::Unnamed => (DrivesAiops::No, "--aiops-instance names no Instance.".into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ActiveInstance, InstanceName, LabelledObject, MAX_LABEL_AGE};
    use jiff::ToSpan;
    use opsdeck_api::instance::DrivesAiops::{No, Unknown, Yes};
    use opsdeck_testkit::fixtures::noon;
    use proptest::prelude::*;

    fn named(name: &str) -> InstanceName {
        InstanceName {
            namespace: "ops".into(),
            name: name.into(),
        }
    }

    fn labelled(hours: i64, name: &str) -> LabelledObject {
        LabelledObject {
            object: "incident shop/checkout".into(),
            at: noon() - hours.hours(),
            instance: named(name),
        }
    }

    #[test]
    fn newest_label_of_ready_instance_decides() {
        let ready = [named("a"), named("b")];
        let active_instance = ActiveInstance::find(&ready, Some(&labelled(23, "b")), noon());
        assert_eq!(active_instance.status_of(&named("b"), true).0, Yes);
        assert_eq!(
            active_instance.status_of(&named("a"), true),
            (
                No,
                "ops/b is ready and created incident shop/checkout, the latest object with an instance label.".into()
            )
        );
    }

    #[test]
    fn old_label_is_ignored() {
        let ready = [named("a"), named("b")];
        for labelled in [labelled(25, "b"), labelled(1, "gone")] {
            let active_instance = ActiveInstance::find(&ready, Some(&labelled), noon());
            assert_eq!(active_instance, ActiveInstance::Undecided(2));
            assert_eq!(active_instance.status_of(&named("a"), true).0, Unknown);
            assert_eq!(
                active_instance.status_of(&named("c"), false).0,
                No,
                "one that is not ready is never used"
            );
        }
    }

    #[test]
    fn only_ready_instance_is_chosen() {
        let active_instance = ActiveInstance::find(&[named("a")], None, noon());
        assert_eq!(active_instance.status_of(&named("a"), true).0, Yes);
        assert_eq!(
            active_instance.status_of(&named("b"), false),
            (No, "Only ops/a is ready.".into())
        );
        assert_eq!(
            ActiveInstance::find(&[], Some(&labelled(1, "a")), noon()).status_of(&named("a"), false),
            (No, "No Instance is ready.".into())
        );
    }

    proptest! {
        #[test]
        fn at_most_one_instance_is_active(ready in prop::collection::vec(any::<bool>(), 0..5), leads_to in prop::option::of(0..6usize), age in 0..30i64) {
            let all: Vec<InstanceName> = (0..ready.len()).map(|index| named(&index.to_string())).collect();
            let ready_ones: Vec<InstanceName> = all.iter().zip(&ready).filter(|(_, ready)| **ready).map(|(name, _)| name.clone()).collect();
            let newest = leads_to.map(|index| labelled(age, &index.to_string()));
            let active_instance = ActiveInstance::find(&ready_ones, newest.as_ref(), noon());
            let verdicts: Vec<_> = all.iter().zip(&ready).map(|(name, ready)| (active_instance.status_of(name, *ready).0, *ready)).collect();
            let yes = verdicts.iter().filter(|(verdict, _)| *verdict == Yes).count();
            prop_assert!(yes <= 1);
            prop_assert!(verdicts.iter().all(|(verdict, ready)| *ready || *verdict == No));
            prop_assert_eq!(yes == 0 && verdicts.iter().any(|(verdict, _)| *verdict == Unknown), matches!(active_instance, ActiveInstance::Undecided(_)));
            let old = age > MAX_LABEL_AGE.as_hours();
            prop_assert!(!(old && matches!(active_instance, ActiveInstance::Labelled(_))), "an old label counted");
        }
    }
}
