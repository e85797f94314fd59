//! The page that proposes to restart, roll back or scale a workload. Only the server renders it.

mod form;

use crate::{
    base::client::{ApiError, ServerApi, convert},
    components::text::link::{encode_segment, object_path},
    tr,
};
use opsdeck_api::{
    List, Query, ResourceRef, Single,
    fix::{Fix, FixState},
    incident::{IncidentItem, UNRESOLVED},
    operation::WorkloadOperation,
    workload::{
        WorkloadDetail,
        objects::{WorkloadRevision, WorkloadRevisions},
    },
};
use serde_json::{Value, json};

/// State of the page.
#[derive(Clone, Debug)]
pub struct ProposalEditor {
    operation: WorkloadOperation,
    workload: ResourceRef,
    /// The error tells why the form is not shown.
    detail: Result<WorkloadDetail, ApiError>,
    /// The revisions to which the workload can return, newest first.
    revisions: Vec<WorkloadRevision>,
    /// The open incidents that the proposal can be for. The workload's own come first.
    incidents: Vec<IncidentItem>,
    /// The fields `revision`, `replicas`, `incident` and `reason`.
    values: Query,
    /// The reason why the posted proposal was not accepted.
    failure: Option<ApiError>,
    refusal: Option<String>,
}

impl ProposalEditor {
    /// Opens the form. `query` has the kind of the workload, and initial values.
    pub async fn open(
        api: &ServerApi,
        (namespace, name): (&str, &str),
        operation: WorkloadOperation,
        query: Query,
    ) -> Self {
        let mut editor = Self {
            operation,
            workload: ResourceRef::new(query.first("kind").unwrap_or_default(), namespace, name),
            detail: Err(ApiError::new(404, "")),
            revisions: Vec::new(),
            incidents: Vec::new(),
            values: query,
            failure: None,
            refusal: None,
        };
        editor.detail = editor.load(api).await;
        editor
    }

    async fn load(&mut self, api: &ServerApi) -> Result<WorkloadDetail, ApiError> {
        let detail = api.get::<Single<WorkloadDetail>>(&self.workload_path("")).await?.spec;
        self.workload = detail.resource.clone();
        if self.operation == WorkloadOperation::RollBack {
            let all: Single<WorkloadRevisions> = api.get(&self.workload_path("/revisions")).await?;
            self.revisions = all.spec.revisions;
            self.revisions.retain(|it| it.can_roll_back && it.number.is_some());
        }
        let open = Query::default()
            .with("namespace", &self.workload.namespace)
            .with("snoozed", "all");
        let open = UNRESOLVED.iter().fold(open, |query, state| query.and("state", state));
        let open: List<IncidentItem> = api.get(&open.with("pageSize", "100").on("/incidents")).await?;
        self.incidents = open.items;
        let named = self.values.first("incident");
        self.incidents.retain(|it| {
            let is_related = it.resource == detail.resource || detail.called_by.contains(&it.resource);
            it.is_open() && (is_related || named == Some(&*it.name))
        });
        self.incidents.sort_by_key(|it| it.resource != detail.resource);
        if let Some(first) = self.incidents.first() {
            self.values = self.values.clone().and("incident", &first.name);
        }
        Ok(detail)
    }

    /// Replaces the form by the reason why no proposal would be accepted.
    pub fn refuse(&mut self, reason: String) {
        self.refusal = Some(reason);
    }

    /// Applies a posted form. Returns the body of the proposal, if it is to be sent now.
    pub fn apply_form(&mut self, fields: &[(String, String)]) -> Option<Value> {
        self.values = (fields.iter()).fold(Query::default(), |all, (name, value)| all.and(name, value.trim()));
        self.detail.as_ref().ok()?;
        let params = self.operation.params(match self.operation {
            WorkloadOperation::Restart => "",
            WorkloadOperation::RollBack => self.value("revision"),
            WorkloadOperation::Scale => self.value("replicas"),
        });
        // Without a number, a rollback would go to the previous revision, even if that has failed.
        if params.as_object()?.values().any(|value| value == "") {
            self.failure = Some(ApiError::new(400, tr("Enter a value.")));
            return None;
        }
        let action = json!({"type": self.operation.action_type(&self.workload.kind)?, "params": params});
        Some(json!({"actions": [action], "target": self.workload, "reason": self.value("reason")}))
    }

    /// Returns the path below `/api/v1` to which the proposal is sent.
    pub fn api_path(&self) -> String {
        match self.value("incident") {
            "" => self.workload_path("/fixes"),
            incident => object_path("/incidents", &self.workload.namespace, incident, "/fixes"),
        }
    }

    /// Takes the response to the proposal. Returns the path of the page with its diff, if it was
    /// accepted.
    pub fn apply_response(&mut self, status: u16, body: &str) -> Option<String> {
        let response: Value = serde_json::from_str(body).unwrap_or_default();
        self.failure = Some(match convert::<Single<Fix>>(&response).map(|it| it.spec) {
            Ok(fix) if fix.state == FixState::Refused => ApiError::new(422, &fix.message),
            Ok(fix) => {
                let namespace = encode_segment(&fix.namespace);
                return Some(match self.value("incident") {
                    "" => format!("/remediations/{namespace}/{}", encode_segment(&fix.name)),
                    incident => format!("/incidents/{namespace}/{}#fix", encode_segment(incident)),
                });
            }
            Err(_) => ApiError::from_response(status, body),
        });
        None
    }

    fn value(&self, name: &str) -> &str {
        self.values.first(name).unwrap_or_default()
    }

    fn workload_path(&self, route: &str) -> String {
        let ResourceRef { kind, name, namespace } = &self.workload;
        let query = Query::default().with("namespace", namespace).with("kind", kind);
        query.on(&format!("/workloads/{}{route}", encode_segment(name)))
    }
}
