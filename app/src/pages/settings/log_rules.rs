//! The log rules that people have saved with "I know the cause".

use super::{Data, access::table};
use crate::{
    base::access::has_role,
    components::form::{PostForm, refusal},
    components::{
        details::figures::collapsed,
        text::{copy::copy_button, link::encode_segment, time::Ago},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Role,
    log_rule::{LOG_RULES_PATH, LogRule},
};

pub(super) const SECTION: &str = "log-rules";

pub(super) fn section() -> AnyView {
    let rules = Data::current()
        .log_rules
        .view_or_error(tr("the settings"), |List { items, .. }| {
            if items.is_empty() {
                return ().into_any();
            }
            let file: String = items.iter().map(LogRule::to_yaml).collect();
            let copied = file.clone();
            let file =
                view! { <pre class="diff"><span>{file}</span></pre> {copy_button(tr("Copy"), move || copied.clone())} };
            let columns = [
                tr("Cause"),
                tr("Text to look for"),
                tr("In"),
                tr("Author"),
                tr("Actions"),
            ];
            view! {
                {table(tr("Log rules"), &columns, items.into_iter().map(row).collect())}
                {collapsed(tr("As a file for --rules"), file)}
            }
        });
    view! {
        {refusal(LOG_RULES_PATH)}
        <p>{tr("“I know the cause” on an incident saves a rule. The next incident with its text in the log has this title and advice.")}</p>
        {rules}
    }
}

fn row(rule: LogRule) -> AnyView {
    let delete = has_role(Role::Operator, rule.namespace()).then(|| {
        let button = view! { <button class="btn no" type="submit">{tr("Delete now")}</button> };
        let path = format!("{LOG_RULES_PATH}/{}", encode_segment(&rule.id));
        view! { <details><summary>{tr("Delete…")}</summary> {PostForm::deleting(&path).returning_to(SECTION).view(button)}</details> }
    });
    let scope = match (rule.namespace, rule.workload) {
        (Some(namespace), Some(workload)) => format!("{namespace}/{workload}"),
        (Some(namespace), None) => namespace,
        (None, _) => tr("Everywhere").to_owned(),
    };
    view! {
        <tr>
            <th scope="row">{rule.title} <p class="dim">{rule.advice}</p></th>
            <td class="mono">{rule.text}</td>
            <td>{scope}</td>
            <td>{rule.author} <p class="dim"><Ago at=rule.created_at /></p></td>
            <td>{delete}</td>
        </tr>
    }
}
