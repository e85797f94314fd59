//! Tables of figures. Charts have one, for the exact numbers.

use crate::{tr, view};
use leptos::prelude::*;

pub(crate) fn table(columns: &[&'static str], rows: Vec<Vec<AnyView>>) -> AnyView {
    let headers = columns.iter().map(|label| view! { <th scope="col">{tr(label)}</th> });
    let headers = headers.collect_view();
    let rows = rows.into_iter().map(|cells| {
        let cells = cells.into_iter().map(|cell| view! { <td>{cell}</td> });
        view! { <tr>{cells.collect_view()}</tr> }
    });
    view! {
        <table class="figures">
            <thead>
                <tr>{headers}</tr>
            </thead>
            <tbody>{rows.collect_view()}</tbody>
        </table>
    }
}

pub(crate) fn cell(text: String) -> AnyView {
    text.into_any()
}

/// Shows content that the reader can open.
pub(crate) fn collapsed(label: &str, content: AnyView) -> AnyView {
    view! {
        <details class="more">
            <summary>{label.to_owned()}</summary>
            {content}
        </details>
    }
}
