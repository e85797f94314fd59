//! The servers of a cluster as `opsdeck fix` and `opsdeck mcp` see them, with the permissions of
//! their user.

use super::{Control, FreezeCopy};
use crate::{document::Location, source::BoxError};
use jiff::Timestamp;
use k8s_openapi::api::{authentication::v1::SelfSubjectReview, core::v1::Secret};
use kube::{
    Api, Client,
    api::{ListParams, PostParams},
};
use opsdeck_api::fix::Freeze;
use opsdeck_domain::{
    fixes::{FixState, Plan, reported, signature},
    incidents::record::status::is_open,
    storage::object::uid,
};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, AuditEvent, GROUP, Issue, RemediationPlan, ResourceRef, Typed as _, Verb,
    audit_event::AuditedResource,
};
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::time::timeout;

/// The namespaces of the install guide and of `opsdeck rbac`.
const USUAL_NAMESPACES: [&str; 2] = ["opsdeck", "chatcli-system"];
const DEFAULT_SECRET: &str = "opsdeck-fixes";
const CHART_LABEL: &str = "app.kubernetes.io/name=opsdeck";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(OpaqueDebug)]
pub struct Installation {
    client: Client,
    /// Namespace and name of the Secrets with freezes. Empty if the user can find none.
    #[shown]
    secrets: BTreeSet<(String, String)>,
    /// The user may not list Secrets, so `secrets` can lack servers.
    needs_copies: bool,
}

/// Tells whether the servers have frozen the fixes of some namespaces.
#[derive(Debug)]
pub enum FreezeState {
    Free,
    /// The user may not read the freezes.
    Unknown,
    /// `origin` names the Secret or the copy that has the freeze.
    Frozen {
        freeze: Freeze,
        origin: String,
    },
}

/// A failure that can hide a freeze.
#[derive(Debug, thiserror::Error)]
#[error("The freezes in the {origin} cannot be read: {source}.")]
pub struct UnreadableFreezes {
    origin: String,
    source: BoxError,
}

/// The result of reading one Secret or copy.
#[derive(Debug)]
enum Freezes {
    Read(Vec<Freeze>),
    /// The user may not read them, or they are not copied yet.
    Unknown,
    Failed(BoxError),
}

impl FreezeState {
    /// Returns the freezes for the gate.
    pub fn freezes(&self) -> Vec<Freeze> {
        match self {
            Self::Frozen { freeze, .. } => vec![freeze.clone()],
            Self::Free | Self::Unknown => Vec::new(),
        }
    }
}

impl Freezes {
    fn of(read: Result<Option<Vec<Freeze>>, BoxError>) -> Self {
        match read {
            Ok(Some(freezes)) => Self::Read(freezes),
            Err(error) if !has_status(&error, 403) => Self::Failed(error),
            _ => Self::Unknown,
        }
    }
}

impl Installation {
    /// Returns None if no server keeps its state in this cluster. `secret` replaces the search.
    pub async fn find(client: Client, secret: Option<(String, String)>) -> Result<Option<Self>, BoxError> {
        let get = async |(namespace, name): &(String, String)| {
            limited(Api::<Secret>::namespaced(client.clone(), namespace).get_metadata(name)).await
        };
        if let Some(secret) = secret {
            get(&secret).await?;
            let secrets = [secret].into();
            return Ok(Some(Self {
                client,
                secrets,
                needs_copies: false,
            }));
        }
        // Every user may ask which kinds exist.
        let kinds = limited(client.list_api_group_resources(&format!("{GROUP}/v1alpha1"))).await;
        if kinds.is_err_and(|error| has_status(&error, 404)) {
            return Ok(None);
        }
        match search(&client).await {
            Ok(secrets) => {
                return Ok((!secrets.is_empty()).then_some(Self {
                    client,
                    secrets,
                    needs_copies: false,
                }));
            }
            Err(error) if has_status(&error, 403) => {}
            Err(error) => return Err(error),
        }
        let mut secrets = BTreeSet::new();
        for secret in USUAL_NAMESPACES.map(|namespace| (namespace.to_owned(), DEFAULT_SECRET.to_owned())) {
            // Any other error could hide a freeze, so that Secret is read again.
            if !get(&secret)
                .await
                .is_err_and(|error| has_status(&error, 403) || has_status(&error, 404))
            {
                secrets.insert(secret);
            }
        }
        Ok(Some(Self {
            client,
            secrets,
            needs_copies: true,
        }))
    }

    /// Returns the first freeze of any server that covers one of the namespaces.
    pub async fn freeze(&self, namespaces: &BTreeSet<&str>) -> Result<FreezeState, UnreadableFreezes> {
        let covers = |freeze: &Freeze| (freeze.namespace.as_deref()).is_none_or(|it| namespaces.contains(it));
        let all = self.freezes(namespaces).await;
        let mut is_hidden = all.is_empty();
        for (origin, freezes) in all {
            match freezes {
                Freezes::Read(freezes) => {
                    if let Some(freeze) = freezes.into_iter().find(covers) {
                        return Ok(FreezeState::Frozen { freeze, origin });
                    }
                }
                Freezes::Failed(source) => return Err(UnreadableFreezes { origin, source }),
                Freezes::Unknown => is_hidden = true,
            }
        }
        Ok(if is_hidden {
            FreezeState::Unknown
        } else {
            FreezeState::Free
        })
    }

    /// Returns the rejected fixes that can concern an object.
    ///
    /// A user without the signing key gets unverified outlines. A forged one does no more than
    /// to ask for a confirmation.
    pub async fn rejected_plans(&self, object: &ResourceRef) -> Result<Vec<Plan>, BoxError> {
        let mut plans = Vec::new();
        for namespace in self.namespaces_of(object) {
            let api = Api::<RemediationPlan>::namespaced(self.client.clone(), namespace);
            for object in limited(api.list(&ListParams::default())).await? {
                if let Some(outline) = signature::unverified(&object)
                    && outline.state() == FixState::Rejected
                {
                    plans.push(Plan {
                        object: Arc::new(object),
                        record: Arc::new(outline),
                        is_intact: true,
                    });
                }
            }
        }
        if plans.is_empty() {
            return Ok(plans);
        }
        for (namespace, name) in &self.secrets {
            let location = Location::<Control>::secret(self.client.clone(), namespace, name);
            let Ok(Some(control)) = Control::read_with_key(&location).await else {
                continue;
            };
            for plan in &mut plans {
                if let Some(record) = control.signer().verify(&plan.object) {
                    plan.record = Arc::new(record);
                }
            }
        }
        Ok(plans)
    }

    /// Returns the present freezes of each server, with the kind and the name of their source.
    async fn freezes(&self, namespaces: &BTreeSet<&str>) -> Vec<(String, Freezes)> {
        let mut all = Vec::new();
        for (namespace, name) in &self.secrets {
            let location = Location::<Control>::secret(self.client.clone(), namespace, name);
            let read = location.update(|_| {}).await.map(|control| Some(control.freezes));
            all.push((format!("Secret {namespace}/{name}"), Freezes::of(read)));
        }
        for namespace in namespaces.iter().filter(|_| self.needs_copies) {
            match FreezeCopy::find(&self.client, namespace).await {
                Ok(copies) => {
                    for copy in copies {
                        all.push((copy.to_string(), Freezes::of(copy.read(namespace).await)));
                    }
                }
                Err(error) => all.push(("cluster".into(), Freezes::of(Err(error)))),
            }
        }
        all
    }

    /// Returns the newest open incident of an object.
    pub async fn incident(&self, object: &ResourceRef) -> Result<Option<Issue>, BoxError> {
        let mut issues = Vec::new();
        for namespace in self.namespaces_of(object) {
            let api = Api::<Issue>::namespaced(self.client.clone(), namespace);
            issues.extend(limited(api.list(&ListParams::default())).await?);
        }
        issues.retain(|issue| issue.spec.resource == *object && is_open(issue));
        Ok(issues.into_iter().max_by_key(Issue::created))
    }

    pub async fn has_waiting_approval(&self, issue: &Issue) -> Result<bool, BoxError> {
        let api = Api::<ApprovalRequest>::namespaced(self.client.clone(), issue.namespace());
        let requests = limited(api.list(&ListParams::default())).await?;
        let mut requests = requests.iter().filter(|it| it.spec.issue_ref.name == issue.name());
        Ok(requests.any(|it| {
            it.status
                .as_ref()
                .is_none_or(|status| status.state == ApprovalState::Pending)
        }))
    }

    /// Stores a report about the incident, or else about the object.
    pub async fn report(&self, object: &ResourceRef, issue: Option<&Issue>, text: &str) -> Result<(), BoxError> {
        let namespace = issue.map(Issue::namespace).or(self.namespaces_of(object).pop());
        let namespace = namespace.ok_or("the namespace of the server is unknown")?;
        let about = AuditedResource {
            kind: issue.map_or(object.kind.as_str(), |_| "Issue").into(),
            name: issue.map_or(object.name.as_str(), Issue::name).into(),
            namespace: namespace.into(),
            uid: issue.map(uid).unwrap_or_default().into(),
        };
        let user = self.user().await.unwrap_or_else(|| "unknown user".into());
        if let Verb::Create(event) = reported::event(about, &user, text, Timestamp::now()).verb {
            let api = Api::<AuditEvent>::namespaced(self.client.clone(), namespace);
            limited(api.create(&PostParams::default(), &AuditEvent::from_value(&event)?)).await?;
        }
        Ok(())
    }

    /// Returns the namespaces that can have the incidents of an object.
    fn namespaces_of<'a>(&'a self, object: &'a ResourceRef) -> Vec<&'a str> {
        if !object.namespace.is_empty() {
            return vec![object.namespace.as_str()];
        }
        let of_servers = self.secrets.iter().map(|(namespace, _)| namespace.as_str());
        of_servers
            .chain((object.kind == "Namespace").then_some(object.name.as_str()))
            .collect()
    }

    async fn user(&self) -> Option<String> {
        let api = Api::<SelfSubjectReview>::all(self.client.clone());
        let review = limited(api.create(&PostParams::default(), &SelfSubjectReview::default())).await;
        review.ok()?.status?.user_info?.username
    }
}

/// Finds the Secrets of the chart and of `opsdeck rbac` in all namespaces.
async fn search(client: &Client) -> Result<BTreeSet<(String, String)>, BoxError> {
    let api = Api::<Secret>::all(client.clone());
    let labelled = ListParams::default().labels(CHART_LABEL);
    let named = ListParams::default().fields(&format!("metadata.name={DEFAULT_SECRET}"));
    let (labelled, named) = tokio::try_join!(
        limited(api.list_metadata(&labelled)),
        limited(api.list_metadata(&named))
    )?;
    let found = labelled.into_iter().chain(named);
    let found = found.filter_map(|secret| secret.metadata.namespace.zip(secret.metadata.name));
    Ok(found.filter(|(_, name)| name.ends_with("-fixes")).collect())
}

pub(super) async fn limited<T>(request: impl Future<Output = kube::Result<T>>) -> Result<T, BoxError> {
    let response = timeout(REQUEST_TIMEOUT, request).await;
    Ok(response.map_err(|_| "the API server does not respond")??)
}

pub(super) fn has_status(error: &BoxError, code: u16) -> bool {
    matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == code)
}
