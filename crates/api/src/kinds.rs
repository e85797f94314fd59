//! The kinds that have a list. The REST API, the OpenAPI document, the event stream and the
//! dashboard are based on their descriptions.

pub use crate::kind_info::{
    COMMON_SORT_FIELDS, Choice, Filter, FilterValues, ISSUE, KindInfo, NAMESPACE, SEVERITY, SHOWN_PREFIX, SearchFields,
};
use crate::{
    approval::APPROVALS,
    audit::AUDIT_EVENTS,
    cluster::CLUSTERS,
    incident::INCIDENTS,
    insight::INSIGHTS,
    instance::INSTANCES,
    policy::{APPROVAL_POLICIES, ESCALATION_POLICIES, INCIDENT_SLAS, NOTIFICATION_POLICIES},
    postmortem::POSTMORTEMS,
    remediation::REMEDIATIONS,
    runbook::RUNBOOKS,
    slo::SLOS,
};

/// Every kind that has a list. The search ranks equally good results in this order.
pub static KINDS: &[&KindInfo] = &[
    &INCIDENTS,
    &APPROVALS,
    &INSTANCES,
    &INSIGHTS,
    &REMEDIATIONS,
    &RUNBOOKS,
    &POSTMORTEMS,
    &SLOS,
    &APPROVAL_POLICIES,
    &NOTIFICATION_POLICIES,
    &ESCALATION_POLICIES,
    &INCIDENT_SLAS,
    &CLUSTERS,
    &AUDIT_EVENTS,
];

/// Kinds that the response of a route is computed from. The dashboard reloads the response when an
/// object of these kinds changes. Other routes depend on the kind of the list that they are below,
/// or on every kind if there is no such list.
pub static ROUTE_DEPENDENCIES: &[(&str, &[&str])] = &[
    ("/incidents/{name}/timeline", &["Issue", "PostMortem"]),
    ("/postmortems/{name}/markdown", &["Issue", "PostMortem"]),
    ("/incidents/{name}/remediation", &["RemediationPlan"]),
    ("/incidents/{name}/diagnosis", &["Issue", "AIInsight"]),
    // A tried fix allows a new question.
    ("/incidents/{name}/explanations", &["Issue", "RemediationPlan"]),
    ("/incidents/{name}/code", &["Issue", "AIInsight"]),
    ("/incidents/{name}/code-fixes", &["Issue", "AIInsight", "AuditEvent"]),
    ("/incidents/{name}/logs", &["Issue", "AIInsight"]),
    ("/incidents/{name}/investigations", &["Issue", "AIInsight"]),
    ("/incidents/{name}/history", &["Issue", "RemediationPlan", "AuditEvent"]),
    (
        "/incidents/{name}/events",
        &[
            "Issue",
            "AIInsight",
            "RemediationPlan",
            "ApprovalRequest",
            "PostMortem",
            "AuditEvent",
        ],
    ),
    ("/remediations/{name}/events", &["RemediationPlan", "ApprovalRequest"]),
    // A freeze is an audit event.
    (
        "/incidents/{name}/fixes",
        &["Issue", "RemediationPlan", "ApprovalRequest", "Runbook", "AuditEvent"],
    ),
    (
        "/incidents/{name}/members",
        &["Issue", "AIInsight", "RemediationPlan", "ApprovalRequest"],
    ),
    (
        "/remediations/{name}/fix",
        &["RemediationPlan", "ApprovalRequest", "AuditEvent"],
    ),
    ("/fix-settings", &["AuditEvent"]),
    ("/analytics/review", &["Issue", "PostMortem"]),
    ("/analytics/fixes", &["RemediationPlan"]),
    // A delivery changes its Issue, and the switch of an imported policy is an audit event.
    (
        "/incidents/{name}/notifications",
        &["Issue", "NotificationPolicy", "AuditEvent"],
    ),
    (
        "/incidents/{name}/why",
        &[
            "Issue",
            "AIInsight",
            "RemediationPlan",
            "NotificationPolicy",
            "AuditEvent",
        ],
    ),
    (
        "/notifications/channels",
        &["Issue", "NotificationPolicy", "AuditEvent"],
    ),
    // Requests contain values of the workload, so they change with it.
    ("/approvals/{name}/diff", &["ApprovalRequest", "RemediationPlan"]),
    (
        "/analytics/summary",
        &[
            "Issue",
            "RemediationPlan",
            "PostMortem",
            "Runbook",
            "ServiceLevelObjective",
            "ApprovalRequest",
        ],
    ),
    ("/analytics/mttd", &["Issue"]),
    ("/analytics/mttr", &["Issue"]),
    ("/analytics/trends", &["Issue"]),
    ("/analytics/top-resources", &["Issue"]),
    ("/analytics/remediation-stats", &["RemediationPlan", "Issue"]),
    ("/analytics/runbooks", &["RemediationPlan"]),
    (
        "/analytics/compliance",
        &[
            "Issue",
            "RemediationPlan",
            "ApprovalRequest",
            "AuditEvent",
            "IncidentSLA",
        ],
    ),
    ("/controllers", &[]),
    ("/diagnosis", &["Issue"]),
    ("/federation", &["ClusterRegistration", "Issue"]),
    ("/federation/status", &["ClusterRegistration", "Issue"]),
    ("/federation/clusters", &["ClusterRegistration"]),
    ("/federation/correlations", &["Issue"]),
    ("/model", &["Issue"]),
    // Suggestions do not have to be current.
    ("/namespaces", &[]),
    ("/retention", &[]),
    ("/warnings", &[]),
];

// === impl KindInfo ===

impl KindInfo {
    /// Returns the description of a custom resource kind.
    pub fn find(kind: &str) -> Option<&'static Self> {
        KINDS.iter().copied().find(|info| info.kind == kind)
    }

    /// Returns whether a change of an object of this kind can change the response at `path`.
    pub fn affects(&self, path: &str) -> bool {
        let (path, _) = path.split_once('?').unwrap_or((path, ""));
        if let Some((_, kinds)) = ROUTE_DEPENDENCIES.iter().find(|(route, _)| matches_route(route, path)) {
            return kinds.contains(&self.kind);
        }
        let owner = KINDS.iter().find(|info| info.contains(path));
        owner.is_none_or(|owner| owner.kind == self.kind)
    }

    /// Returns whether `path` is the list of this kind or below it.
    fn contains(&self, path: &str) -> bool {
        let rest = path.strip_prefix(self.list);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

/// Returns whether a route such as `/policies/{kind}` matches a path.
pub fn matches_route(route: &str, path: &str) -> bool {
    let mut path = path.split('/');
    let mut matches = |segment: &str| {
        path.next()
            .is_some_and(|given| segment == given || segment.starts_with('{'))
    };
    route.split('/').all(&mut matches) && path.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kinds(path: &str) -> Vec<&'static str> {
        let affecting = KINDS.iter().filter(|info| info.affects(path));
        affecting.map(|info| info.kind).collect()
    }

    #[test]
    fn path_below_list_depends_on_its_kind() {
        assert_eq!(kinds("/incidents?state=Failed&q=/slos"), ["Issue"]);
        assert_eq!(kinds("/incidents/a?namespace=b"), ["Issue"]);
        assert_eq!(
            kinds("/incidents/timeline"),
            ["Issue"],
            "an incident with the name timeline"
        );
        assert_eq!(kinds("/policies/sla/gold"), ["IncidentSLA"]);
    }

    #[test]
    fn route_dependencies_override_the_list() {
        assert_eq!(kinds("/incidents/a/timeline?namespace=b"), ["Issue", "PostMortem"]);
        assert_eq!(kinds("/federation/correlations"), ["Issue"]);
    }

    #[test]
    fn unknown_path_depends_on_every_kind() {
        for path in ["/incidentsx", "/policies", "/analytics/cost", "/search?q=a", ""] {
            assert_eq!(kinds(path).len(), KINDS.len(), "{path}");
        }
    }

    #[test]
    fn route_dependencies_name_known_kinds() {
        for (route, kinds) in ROUTE_DEPENDENCIES {
            assert!(kinds.iter().all(|kind| KindInfo::find(kind).is_some()), "{route}");
        }
    }

    #[test]
    fn lists_have_distinct_paths() {
        for info in KINDS {
            assert_eq!(kinds(info.list), [info.kind]);
        }
    }

    #[test]
    fn route_matches_paths_of_equal_length() {
        assert!(matches_route("/policies/{kind}", "/policies/sla"));
        assert!(matches_route("/audit", "/audit"));
        for path in ["/policies", "/policies/sla/gold", "/police/sla", "/"] {
            assert!(!matches_route("/policies/{kind}", path), "{path}");
        }
    }
}
