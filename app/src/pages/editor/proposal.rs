//! The page that proposes to restart, roll back or scale a workload.

mod form;

use crate::{
    base::client::{ApiError, ServerApi},
    components::text::link::{encode_segment, object_path},
    tr,
};
use opsdeck_api::{
    List, Query, ResourceRef, Single,
    fix::Fix,
    form::{Method, Write},
    incident::{IncidentItem, UNRESOLVED},
    operation::WorkloadOperation,
    workload::{
        WorkloadDetail,
        objects::{WorkloadRevision, WorkloadRevisions},
    },
};
use serde_json::json;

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

    pub fn namespace(&self) -> &str {
        &self.workload.namespace
    }

    pub fn apply_form(&mut self, fields: &Query) -> Result<Option<Write>, ApiError> {
        self.values = (fields.pairs()).fold(Query::default(), |all, (name, value)| all.and(name, value.trim()));
        let kind = self.operation.action_type(&self.workload.kind);
        if self.detail.is_err() || kind.is_none() || self.value("button") == super::RESTORE {
            return Ok(None);
        }
        let number = match self.operation {
            WorkloadOperation::Restart => None,
            WorkloadOperation::RollBack => Some(self.value("revision")),
            WorkloadOperation::Scale => Some(self.value("replicas")),
        };
        // Without a number, a rollback would go to the previous revision, even if that has failed.
        if number == Some("") {
            return Err(ApiError::new(400, tr("Enter a value.")));
        }
        let action = json!({"type": kind, "params": self.operation.params(number.unwrap_or_default())});
        Ok(Some(Write {
            method: Method::Post,
            path: self.api_path(),
            body: json!({"actions": [action], "target": self.workload, "reason": self.value("reason")}),
        }))
    }

    pub fn typed_values(&self) -> String {
        self.value("reason").to_owned()
    }

    /// Returns the path below `/api/v1` to which the proposal is sent.
    pub fn api_path(&self) -> String {
        match self.value("incident") {
            "" => self.workload_path("/fixes"),
            incident => object_path("/incidents", &self.workload.namespace, incident, "/fixes"),
        }
    }

    /// Returns the path of the page with the diff of the proposed fix.
    pub fn page_of(&self, fix: &Fix) -> String {
        let namespace = encode_segment(&fix.namespace);
        match self.value("incident") {
            "" => format!("/remediations/{namespace}/{}", encode_segment(&fix.name)),
            incident => format!("/incidents/{namespace}/{}#fix", encode_segment(incident)),
        }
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
