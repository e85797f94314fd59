//! The page of one incident: its data, and the header and the tab that show them.

mod alerts;
mod clues;
mod code;
pub(crate) mod code_fix;
mod colleague;
mod deadlines;
pub(crate) mod diagnosis;
mod elsewhere;
mod explanation;
mod facts;
pub(crate) mod finding;
pub(crate) mod graph;
mod head;
pub(crate) mod investigation;
mod members;
mod outages;
mod overview;
pub(crate) mod path;
mod rates;
mod sentence;
mod stack_trace;
mod tabs;
mod workload;

use self::{members::Selection, tabs::Tab};
use crate::{
    base::client::{Api, ApiError},
    components::{
        data::resource::{ApiResource, POLL_INTERVAL, quiet_transition, transition, use_api, use_api_with, use_spec},
        details::why::why_panel,
        form::bulk,
        incidents::{
            fix,
            related_objects::{issue_query, load_plans},
        },
        installation::diagnosis::{has_gaps, unchecked},
        text::{
            link::{encode_segment, href, is_workload, object_href, object_path, use_object_name, use_query_of},
            title::headline,
        },
    },
    pages::object::{missing, use_title},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Query, Single,
    approval::ApprovalItem,
    audit::{AuditEventItem, REPORTED_FIX},
    code::IncidentCode,
    code_fix::IncidentCodeFixes,
    diagnosis::{Certainty, DiagnosisStatus, IncidentDiagnosis},
    explanation::IncidentExplanations,
    fix::IncidentFixes,
    incident::{INCIDENTS, IncidentItem, StatePeriod},
    insight::InsightItem,
    investigation::IncidentInvestigations,
    member::IncidentMembers,
    notification::IncidentNotifications,
    on_call::OnCall,
    postmortem::PostMortemItem,
    remediation::RemediationDetail,
    why::Why,
    workload::WorkloadDetail,
};

/// An incident with the objects that belong to it.
struct IncidentDetails {
    tab: Tab,
    /// The query of the page.
    query: Query,
    /// Empty unless the incident is shared.
    members: IncidentMembers,
    selection: Selection,
    /// Empty unless the tab shows them.
    events: outages::Events,
    incident: IncidentItem,
    diagnosis: IncidentDiagnosis,
    code: code::Code,
    code_path: String,
    /// None unless the URL asks for the code.
    loaded_code: Option<Result<IncidentCode, ApiError>>,
    /// None after the problem, or if the object is no workload.
    workload: Option<WorkloadDetail>,
    notifications: IncidentNotifications,
    explanations: IncidentExplanations,
    runs: IncidentInvestigations,
    /// The runs have their code only on their tab.
    code_fixes: IncidentCodeFixes,
    fixes: IncidentFixes,
    why: Why,
    insights: Vec<InsightItem>,
    plans: Vec<RemediationDetail>,
    approvals: Vec<ApprovalItem>,
    post_mortems: Vec<PostMortemItem>,
    calendars: Vec<OnCall>,
    history: Vec<StatePeriod>,
    /// The latest report of `opsdeck fix`.
    reported_fix: Option<String>,
    /// Number of unresolved incidents of the same resource, including this one.
    of_resource: u64,
    /// Parts that could not be loaded. The rest of the page is shown without them.
    errors: Vec<(&'static str, ApiError)>,
}

pub(crate) fn incident() -> AnyView {
    page(None)
}

/// The logs have a path of their own, because their query selects a pod.
pub(crate) fn incident_logs() -> AnyView {
    page(Some(crate::pages::logs::logs()))
}

fn page(logs: Option<AnyView>) -> AnyView {
    let (object, has_logs) = (use_object_name(), logs.is_some());
    let query = use_query_of(object);
    let tab = Memo::new(move |_| if has_logs { Tab::Logs } else { query.with(Tab::of) });
    let (position, selection) = (Memo::new(move |_| query.get().without("graph")), Selection::new());
    let (tab_title, title_view) = use_title(object.get_untracked().1);
    let route = move |route: &'static str| {
        move || object.with(|(namespace, name)| object_path("/incidents", namespace, name, route))
    };
    let incident: ApiResource<IncidentItem> = use_spec(route(""));
    let history: ApiResource<List<StatePeriod>> = use_api(route("/history"));
    let report = use_spec(route("/diagnosis"));
    let notifications = use_spec(route("/notifications"));
    let explanations = use_spec(route("/explanations"));
    let runs = use_api_with(route(investigation::ROUTE), |api, path, _| {
        investigation::load(api, path)
    });
    let shows_code = Memo::new(move |_| tab.get() == Tab::CodeFix);
    let code_fixes = use_api_with(
        move || route(code_fix::ROUTE)() + if shows_code.get() { code_fix::WITH_CODE } else { "" },
        |api, key, _| code_fix::load(api, key),
    );
    let code_fixes: ApiResource<IncidentCodeFixes> = code_fixes.read_as();
    let of_resource: ApiResource<u64> = use_api_with(route(""), |api, path, _| count_of_resource(api, path));
    let workload: ApiResource<Option<WorkloadDetail>> =
        use_api_with(route(""), |api, path, _| load_workload(api, path));
    let fixes = use_api_with(route(""), |api, path, _| load_fixes(api, path));
    let members: ApiResource<IncidentMembers> = use_api_with(
        move || route("")() + "&" + &position.with(members::page_query),
        |api, path, _| members::load(api, path),
    );
    // Ready pods change without an event.
    let is_shared = StoredValue::new(false);
    let members = members.reload_while(POLL_INTERVAL, move || is_shared.get_value());
    let events: ApiResource<outages::Events> = use_api_with(
        move || format!("{} {}", route("")(), position.get()),
        |api, key, _| outages::load_events(api, key),
    );
    let code = code::Code::new(route("/code"), position);
    let why = use_spec(route("/why"));
    let related =
        move |list: &'static str| move || object.with(|(namespace, name)| issue_query(namespace, name).on(list));
    let insights: ApiResource<List<InsightItem>> = use_api(related("/aiinsights"));
    let approvals: ApiResource<List<ApprovalItem>> = use_api(related("/approvals"));
    let post_mortems: ApiResource<List<PostMortemItem>> = use_api(related("/postmortems"));
    let plans: ApiResource<Vec<RemediationDetail>> = use_api_with(
        move || related("/remediations")() + "&sort=-attempt",
        |api, path, _| load_plans(api, path),
    );
    let reports: ApiResource<List<AuditEventItem>> = use_api(move || {
        object.with(|(namespace, name)| issue_query(namespace, name).with("type", REPORTED_FIX).on("/audit"))
    });
    let calendars: ApiResource<List<OnCall>> = use_api(|| "/oncall".into());
    let diagnosis: ApiResource<Single<DiagnosisStatus>> = use_api(|| "/diagnosis".into());
    let details = move || async move {
        let incident = incident.get().await?;
        is_shared.try_set_value(incident.shared.is_some() && incident.is_open());
        let mut errors = Vec::new();
        let mut insights = loaded(
            tr("the AI insights"),
            insights.get().await.map(|list| list.items),
            &mut errors,
        );
        insights.retain(|insight| !opsdeck_api::insight::stores_run(&insight.provider));
        let diagnosis: IncidentDiagnosis = loaded(tr("the diagnosis"), report.get().await, &mut errors);
        let (code_path, mut loaded_code) = (untrack(route("/code")), None);
        if diagnosis.has_code && tab.get_untracked() == Tab::Overview {
            loaded_code = code.request(code_path.clone(), &position.get_untracked()).await;
        }
        Ok(IncidentDetails {
            code,
            code_path,
            loaded_code,
            members: loaded(tr("the workloads"), members.get().await, &mut errors),
            selection,
            events: loaded(tr("the events"), events.get().await, &mut errors),
            incident,
            diagnosis,
            workload: workload.get().await.unwrap_or_default(),
            notifications: loaded(tr("the notifications"), notifications.get().await, &mut errors),
            explanations: loaded(tr("the explanations"), explanations.get().await, &mut errors),
            runs: runs.get().await.unwrap_or_default(),
            code_fixes: match code_fixes.get().await {
                Err(_) if tab.get_untracked() != Tab::CodeFix => IncidentCodeFixes::default(),
                result => loaded(tr(code_fix::SUBJECT), result, &mut errors),
            },
            fixes: loaded(tr("the fixes"), fixes.get().await, &mut errors),
            why: why.get().await.unwrap_or_default(),
            insights,
            plans: loaded(tr("the fixes"), plans.get().await, &mut errors),
            approvals: loaded(
                tr("the approvals"),
                approvals.get().await.map(|list| list.items),
                &mut errors,
            ),
            post_mortems: loaded(
                tr("the post-mortems"),
                post_mortems.get().await.map(|list| list.items),
                &mut errors,
            ),
            calendars: calendars.get().await.map(|list| list.items).unwrap_or_default(),
            history: history.get().await.map(|list| list.items).unwrap_or_default(),
            reported_fix: reports
                .get()
                .await
                .ok()
                .and_then(|list| Some(list.items.first()?.note.clone())),
            of_resource: of_resource.get().await.unwrap_or_default(),
            errors,
            // Read last, because a change during one of the awaits starts no new render.
            tab: tab.get(),
            query: position.get(),
        })
    };
    let failure = transition(move || async move {
        let (details, object) = (details().await, object.get_untracked());
        tab_title.set(
            details
                .as_ref()
                .map_or_else(|_| object.1.clone(), |it| it.tab.title(headline(&it.incident))),
        );
        let missing = |error| missing(&INCIDENTS, &object, tr("this incident"), tr("All incidents"), error);
        details.err().map(missing).into_any()
    });
    // Hydration yields between the sections. Each waits for all data, so that they change together.
    let section = |view: fn(&IncidentDetails) -> AnyView| {
        quiet_transition(move || async move { details().await.ok().as_ref().map(view).into_any() })
    };
    view! {
        {title_view} {failure}
        <div class="incident">{section(head::head)} {section(tabs::content)} {logs}</div>
        {diagnosis.view_or_empty(|response| unchecked(&response.spec).filter(|_| has_gaps(&response.spec)).into_any())}
    }
}

async fn count_of_resource(api: Api, incident_path: String) -> Result<u64, ApiError> {
    let incident: Single<IncidentItem> = api.get(&incident_path).await?;
    let query = bulk::workload_filter(&incident.spec).with("pageSize", "1");
    api.count(&query.on("/incidents")).await
}

/// The table of a shared incident has the fixes of its workloads, which can be hundreds.
async fn load_fixes(api: Api, incident_path: String) -> Result<IncidentFixes, ApiError> {
    let incident: IncidentItem = api.spec(&incident_path).await?;
    if incident.shared.is_some() && incident.resource.is_group() {
        return Ok(IncidentFixes::default());
    }
    api.spec(&object_path(
        "/incidents",
        &incident.namespace,
        &incident.name,
        "/fixes",
    ))
    .await
}

async fn load_workload(api: Api, incident_path: String) -> Result<Option<WorkloadDetail>, ApiError> {
    let incident: IncidentItem = api.spec(&incident_path).await?;
    let object = &incident.resource;
    if !is_workload(object) || incident.cause.is_empty() || incident.status.ended_at.is_some() {
        return Ok(None);
    }
    let query = Query::default()
        .with("namespace", &object.namespace)
        .with("kind", &object.kind);
    // The workload can be deleted, or outside the caller's namespaces. Browsers log each 404.
    if api
        .count(&query.clone().with("name", &object.name).on("/workloads"))
        .await?
        == 0
    {
        return Ok(None);
    }
    let path = query.on(&format!("/workloads/{}", encode_segment(&object.name)));
    let detail = api.spec::<WorkloadDetail>(&path).await.ok();
    // The page embeds the data, and shows the changes and pods of the diagnosis instead.
    Ok(detail.map(|detail| WorkloadDetail {
        changes: Vec::new(),
        pods: Vec::new(),
        ..detail
    }))
}

impl IncidentDetails {
    fn clues(&self) -> clues::Clues<'_> {
        clues::Clues {
            resource: &self.incident.resource,
            diagnosis: &self.diagnosis,
            workload: self.workload.as_ref(),
        }
    }

    /// Returns whether the overview has the facts, the calls and the buttons of the workload.
    fn shows_workload(&self) -> bool {
        let has_clues = !self.diagnosis.clues.is_empty() && self.diagnosis.certainty != Some(Certainty::Shown);
        self.lacks_cause() || (workload::is_ongoing(&self.incident) && has_clues && self.needs_clues())
    }

    /// Returns whether the overview has the clues. They must not push a waiting fix off the screen.
    fn needs_clues(&self) -> bool {
        let is_unfixed = self.incident.status.ended_at.is_none() && fix::waiting(&self.fixes).is_none();
        self.lacks_cause() || (is_unfixed && self.incident.shared.is_none())
    }

    /// Returns the URL of a tab.
    fn href(&self, tab: Tab) -> String {
        tab.href(&self.incident)
    }

    /// Returns whether the overview also has the reasons, beside the clues.
    fn leads_with_why(&self) -> bool {
        self.lacks_cause() && fix::waiting(&self.fixes).is_none()
    }

    /// Renders the reasons without the one that the card of the fix shows.
    fn why_panel(&self) -> Option<AnyView> {
        let mut why = self.why.clone();
        if self.diagnosis.fix.is_some() || !self.fixes.items.is_empty() {
            why.answers
                .retain(|answer| Some(answer.text.as_str()) != self.fixes.notice.as_deref());
        }
        why_panel(&why)
    }

    fn lacks_cause(&self) -> bool {
        workload::lacks_cause(&self.incident, &self.diagnosis)
    }
}

/// Returns the data of a part of the page, or notes its error.
fn loaded<T: Default>(what: &'static str, data: Result<T, ApiError>, errors: &mut Vec<(&'static str, ApiError)>) -> T {
    data.unwrap_or_else(|error| {
        errors.push((what, error));
        T::default()
    })
}

/// Renders the heading of a page below the incident in the URL.
pub(crate) fn subpage_head(title: &'static str) -> AnyView {
    let object = use_object_name();
    let incident = use_spec(move || object.with(|(namespace, name)| object_path("/incidents", namespace, name, "")));
    let (tab_title, title_view) = use_title(title.to_owned());
    let link = incident.view_or_empty(move |it: IncidentItem| {
        tab_title.set(format!("{title} · {}", headline(&it)));
        view! { " / " <a href=object_href("/incidents", &it.namespace, &it.name)>{headline(&it)}</a> }
    });
    view! {
        {title_view}
        <div class="head">
            <p class="crumbs"><a href=href("/incidents")>{tr("Incidents")}</a> {link}</p>
            <div class="title"><h1>{title}</h1></div>
        </div>
    }
}
