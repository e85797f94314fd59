//! The namespaces that each kind belongs to.
//!
//! An object belongs to its own namespace and to those of what it is about. An incident about a
//! node is stored in some namespace, but only callers with a cluster-wide role may see it. The same
//! holds for an object whose subject is no longer known.

use crate::catalog::{Context, Indexed, Selection, Tables, table::ObjectId};
use opsdeck_api::member::is_share;
use opsdeck_domain::{access::visibility::Visibility, fixes::signature};
use opsdeck_resources::{
    AIInsight, Anomaly, ApprovalPolicy, ApprovalRequest, AuditEvent, ChaosExperiment, ClusterRegistration, ConfigMap,
    Deployment, EscalationPolicy, IncidentSLA, Instance, Issue, Kind, NotificationPolicy, PostMortem, RemediationPlan,
    ReplicaSet, Runbook, ServiceLevelObjective, SourceRepository, Typed,
};

/// Tells who may see an object.
pub trait Visible: Typed {
    /// Returns the visibility of what the object is about, or None if that is unknown.
    ///
    /// [`followers`] must find the objects that use [`Context::visibility_of`].
    fn subject(&self, context: &Context<'_>) -> Option<Visibility>;

    fn visibility(&self, context: &Context<'_>) -> Visibility {
        Visibility::namespace(self.namespace()).and(self.subject(context).unwrap_or_default())
    }
}

/// Returns the rows that may get their visibility from this object.
///
/// The filters find them, because a recorded dependency for each audit event would take much
/// memory, and would compute the event again with every change of its incident.
pub(in crate::catalog) fn followers(tables: &Tables, kind: Kind, name: &str) -> Vec<(Kind, ObjectId)> {
    fn rows<K: Indexed>(tables: &Tables, filter: &'static str, name: &str) -> Vec<(Kind, ObjectId)> {
        let selection = Selection::default().filter(filter, [name]);
        let rows = K::table(tables).matching(&selection);
        rows.map(|row| (K::KIND, row.key().id())).collect()
    }
    let mut found = Vec::new();
    if AUDITED_WITH_SUBJECT.contains(&kind) {
        found.extend(rows::<AuditEvent>(tables, "resource", name));
    }
    if kind == Kind::Issue {
        found.extend(rows::<AIInsight>(tables, "issue", name));
        found.extend(rows::<AuditEvent>(tables, "issue", name));
        found.extend(rows::<PostMortem>(tables, "issue", name));
        found.extend(rows::<RemediationPlan>(tables, "issue", name));
    }
    found
}

/// Kinds that can be about something outside their namespace. Their audit events are, too.
const AUDITED_WITH_SUBJECT: [Kind; 8] = [
    Kind::AIInsight,
    Kind::Anomaly,
    Kind::ApprovalRequest,
    Kind::ChaosExperiment,
    Kind::Issue,
    Kind::PostMortem,
    Kind::RemediationPlan,
    Kind::ServiceLevelObjective,
];

macro_rules! about_own_namespace {
    ($($kind:ident)*) => {
        const ABOUT_OWN_NAMESPACE: &[Kind] = &[$(Kind::$kind),*];

        $(impl Visible for $kind {
            fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
                Some(Visibility::namespace(self.namespace()))
            }
        })*
    };
}

about_own_namespace! {
    ApprovalPolicy
    ConfigMap
    Deployment
    EscalationPolicy
    IncidentSLA
    Instance
    NotificationPolicy
    ReplicaSet
    Runbook
    SourceRepository
}

impl Visible for ClusterRegistration {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        Some(Visibility::cluster())
    }
}

impl Visible for Issue {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        Some(Visibility::of_resource(&self.spec.resource))
    }
}

impl Visible for Anomaly {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        Some(Visibility::of_resource(&self.spec.resource))
    }
}

impl Visible for ChaosExperiment {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        Some(Visibility::of_resource(&self.spec.target))
    }
}

impl Visible for ServiceLevelObjective {
    fn subject(&self, _: &Context<'_>) -> Option<Visibility> {
        Some(match &self.spec.indicator.resource {
            Some(resource) => Visibility::of_resource(resource),
            None => Visibility::namespace(self.namespace()),
        })
    }
}

impl Visible for AIInsight {
    fn subject(&self, context: &Context<'_>) -> Option<Visibility> {
        context.visibility_of(Kind::Issue, self.namespace(), &self.spec.issue_ref.name)
    }
}

impl Visible for PostMortem {
    fn subject(&self, context: &Context<'_>) -> Option<Visibility> {
        let resource = Some(&self.spec.resource).filter(|resource| !resource.name.is_empty());
        // Unlike its share, the post-mortem of a team is also for those who see the whole incident.
        if is_share(&self.spec.issue_ref.name) {
            return resource.map(Visibility::of_resource);
        }
        all_known([
            resource.map(Visibility::of_resource),
            context.visibility_of(Kind::Issue, self.namespace(), &self.spec.issue_ref.name),
        ])
    }
}

impl Visible for RemediationPlan {
    fn subject(&self, context: &Context<'_>) -> Option<Visibility> {
        let subject = all_known([
            signature::unverified(self).map(|record| record.visibility()),
            context.visibility_of(Kind::Issue, self.namespace(), &self.spec.issue_ref.name),
        ])?;
        let steps = self.spec.agentic_history.iter().map(|step| step.action.as_slice());
        Some(steps.fold(subject.with_actions(&self.spec.actions), Visibility::with_actions))
    }
}

impl Visible for ApprovalRequest {
    fn subject(&self, context: &Context<'_>) -> Option<Visibility> {
        let related = super::approval_context(self, context);
        if let Some(plan) = related.plan {
            // Records the dependency, because the plan can name another incident than the request.
            context.get::<Issue>(plan.namespace(), &plan.spec.issue_ref.name);
        }
        let subject = all_known([
            related.issue.map(|issue| issue.visibility(context)),
            related.plan.map(|plan| plan.visibility(context)),
            related.experiment.map(|experiment| experiment.visibility(context)),
        ])?;
        Some(subject.with_actions(&self.spec.requested_actions))
    }
}

impl Visible for AuditEvent {
    fn subject(&self, context: &Context<'_>) -> Option<Visibility> {
        let (audited, incident) = (&self.spec.resource, &self.spec.correlation_id);
        let is_audited = |kind: &&Kind| kind.as_str() == audited.kind;
        if let Some(kind) = AUDITED_WITH_SUBJECT.iter().find(is_audited) {
            return context.visibility_of(*kind, &audited.namespace, &audited.name);
        }
        // Other events are about sessions, recordings or the whole cluster.
        if audited.kind != "Namespace" {
            ABOUT_OWN_NAMESPACE.iter().find(is_audited)?;
        }
        let object = Visibility::of_object(&audited.kind, &audited.namespace, &audited.name);
        if incident.is_empty() || is_share(incident) {
            return Some(object);
        }
        Some(object.and(context.visibility_of(Kind::Issue, self.namespace(), incident)?))
    }
}

/// Returns the visibility that needs all known subjects, or None if none is known.
fn all_known<const N: usize>(subjects: [Option<Visibility>; N]) -> Option<Visibility> {
    subjects.into_iter().flatten().reduce(Visibility::and)
}
