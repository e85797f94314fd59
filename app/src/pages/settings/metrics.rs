//! The logs and metrics on which the diagnosis rests.

use super::{Data, fact};
use crate::{
    components::{installation::diagnosis::logs_and_metrics, text::copy::with_code},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::Single;

pub(super) fn section() -> AnyView {
    let basis = Data::current().diagnosis.view_or_empty(|Single { spec, .. }| {
        let read = spec.basis.map(|basis| fact(tr("Last check"), logs_and_metrics(&basis)));
        view! { <dl class="facts">{read}</dl> }
    });
    view! {
        {basis}
        <p>{with_code(tr("With Prometheus, Opsdeck also finds failing and slow requests. Set `prometheus.url` in the chart, or `--prometheus-url`."))}</p>
    }
}
