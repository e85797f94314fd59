//! Renders the page that proposes to restart, roll back or scale a workload.

use super::ProposalEditor;
use crate::{
    base::{
        access::{has_role, read_only_reason},
        page::set_status,
    },
    components::{
        data::notice::ErrorNotice,
        form::{FormField, PostForm, cancel_link},
        text::{
            comment::{newest_note, note_frame},
            format::resource_label,
            link::{href, workload_href, workload_tab_href},
            time::Ago,
            title::headline,
        },
    },
    pages::editor::fields::Fields,
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Query, Role, StringMap, operation::WorkloadOperation, workload::WorkloadDetail};

impl ProposalEditor {
    pub(crate) fn view(&self) -> AnyView {
        let (workload, name) = (&self.workload, self.workload.name.as_str());
        let title = match self.operation {
            WorkloadOperation::Restart => tr_format!("Restart {}", name),
            WorkloadOperation::RollBack => tr_format!("Roll back {}", name),
            WorkloadOperation::Scale => tr_format!("Scale {}", name),
        };
        let notice = |text: String| view! { <p class="notice">{text}</p> };
        let content = match &self.detail {
            Err(error) => view! { <ErrorNotice what=tr("this workload") error=error.clone() /> },
            Ok(_) if !has_role(Role::Operator, &workload.namespace) => {
                set_status(403);
                notice(read_only_reason(&workload.namespace, tr("propose fixes")))
            }
            Ok(_) if self.operation.action_type(&workload.kind).is_none() => notice(tr_format!(
                "This installation has no action for {}.",
                resource_label(workload)
            )),
            Ok(_) if self.operation == WorkloadOperation::RollBack && self.revisions.is_empty() => {
                view! { <p class="notice">{tr("There is no earlier revision to which a rollback can help.")} " " {self.revisions_link()}</p> }
            }
            Ok(detail) => self.refusal.clone().map_or_else(|| self.form(detail), notice),
        };
        view! {
            <Title text=title.clone() />
            <div class="head">
                <p class="crumbs">
                    <a href=href("/workloads")>{tr("Workloads")}</a> " / "
                    <a href=workload_href(workload)>{format!("{}/{name}", workload.namespace)}</a>
                </p>
                <div class="title"><h1>{title}</h1></div>
            </div>
            {content}
        }
    }

    fn form(&self, detail: &WorkloadDetail) -> AnyView {
        let choices = match self.operation {
            WorkloadOperation::Restart => {
                view! { <p>{tr("Replaces the pods by a rollout, with the same settings.")}</p> }
            }
            WorkloadOperation::RollBack => self.revision_choices(),
            WorkloadOperation::Scale => self.replicas_field(detail),
        };
        let content = view! {
                {self.incidents.iter().filter_map(newest_note).map(note_frame).collect_view()}
                {choices} {self.incident_choices()}
                {FormField::input("reason", tr("Why it should help")).view(&self.values)}
                <p class="dim">{tr("The next page shows the diff. Nothing changes until it is approved.")}</p>
                <div class="buttons">
                    <button class="btn go" type="submit">{tr("Propose fix")}</button>
                    {cancel_link(workload_href(&self.workload))}
                </div>
        };
        let (errors, focus) = (&StringMap::new(), "");
        let form = PostForm::of_editor(&self.api_path()).class("editor proposal");
        Fields { errors, focus }.form(form, "propose", content)
    }

    fn replicas_field(&self, detail: &WorkloadDetail) -> AnyView {
        let present = detail.replicas.map(|it| it.desired.to_string()).unwrap_or_default();
        let value = self.values.first("replicas").unwrap_or(&present).to_owned();
        view! {
            <label class="field">
                <span>{tr_format!("Replicas, now {}", present)}</span>
                <input type="text" name="replicas" value=value inputmode="numeric" required />
            </label>
            <p class="dim">{tr("0 stops the workload until somebody scales it up again.")}</p>
        }
    }

    fn revision_choices(&self) -> AnyView {
        let rows = self.revisions.iter().enumerate().map(|(index, revision)| {
            let number = revision.number.unwrap_or_default().to_string();
            let is_checked = self.values.first("revision").map_or(index == 0, |it| it == number);
            let text = view! { <b>{number.clone()}</b> " " <code>{revision.images.join(", ")}</code> };
            let age = revision.time.clone().map(|at| view! { <Ago at=at /> });
            choice("revision", number, is_checked, text, age.into_any())
        });
        view! { {choices(tr("To revision"), rows.collect())} <p>{self.revisions_link()}</p> }
    }

    fn revisions_link(&self) -> AnyView {
        let href = workload_tab_href(&self.workload, "revisions", Query::default());
        view! { <a class="go" href=href>{tr("Compare the revisions")}</a> }
    }

    /// The choice decides what the proof of the fix waits for.
    fn incident_choices(&self) -> Option<AnyView> {
        let row = |name: &str, text: String, note: &'static str| {
            let is_checked = self.value("incident") == name;
            choice(
                "incident",
                name.to_owned(),
                is_checked,
                text.into_any(),
                note.into_any(),
            )
        };
        let rows = self.incidents.iter();
        let mut rows = Vec::from_iter(rows.map(|it| row(&it.name, headline(it), tr("The problem must end"))));
        if rows.is_empty() {
            return None;
        }
        rows.push(row("", tr("No incident").into(), tr("The workload must be healthy")));
        Some(choices(tr("For the incident"), rows))
    }
}

fn choices(legend: &'static str, rows: Vec<AnyView>) -> AnyView {
    view! { <fieldset><legend>{legend}</legend> <div class="scopes">{rows}</div></fieldset> }
}

fn choice(name: &'static str, value: String, is_checked: bool, text: AnyView, note: AnyView) -> AnyView {
    view! {
        <label>
            <input type="radio" name=name value=value checked=is_checked required />
            <span>{text}</span> <small>{note}</small>
        </label>
    }
}
