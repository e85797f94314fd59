//! Services that also select pods which do not listen on their port.

use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;

use super::{labels, ports::declares};
use crate::{
    facts::{Index, Workload, service::offered_ports},
    logs::built_in::connection_fault,
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
    rules::routers::is_router,
    signals::Message,
};

const MIN_REPETITIONS: usize = 3;

/// A container need not declare its ports, so only the error of a client shows that it has none.
pub(super) fn check(index: &Index<'_>, service: &Service, selected: &[&Workload<'_>]) -> Option<Symptom> {
    if selected.len() < 2 {
        return None;
    }
    let serves = |workload: &Workload<'_>| offered_ports(service).any(|port| declares(workload, port));
    let server = selected.iter().find(|it| serves(it))?;
    let mut others = selected.iter().filter(|it| !serves(it));
    let (stray, (client, error)) = others.find_map(|it| Some((it, failed_connection(index, it)?)))?;
    let resource = ResourceRef::of(service);
    let detail = phrase!(
        "The Service also selects the pods of {}, which do not declare its port. The connections to them fail.",
        stray.resource
    );
    let mut own = labels(server)?.iter();
    let fix = match own.find(|(key, value)| labels(stray).and_then(|it| it.get(*key)) != Some(value)) {
        Some((key, value)) => phrase!("Add {key}={value} to the selector of the Service."),
        None => phrase!(
            "Give the pods of {} a label of their own, and add it to the selector.",
            server.resource
        ),
    };
    let quote = Evidence::log(client.clone(), error.line()).at(Some(error.latest.start));
    let symptom = Symptom::new(Cause::ServiceSelectorMismatch, resource.clone(), Severity::High, detail)
        .titled("service selects too many pods")
        .since(Some(error.latest.start))
        .evidence([quote])
        .affects([client.clone()]);
    Some(symptom.fix(Fix::new(fix).edit(&resource)))
}

/// Returns a neighbor or a router that keeps failing to connect to a pod of a workload.
fn failed_connection<'a>(index: &Index<'a>, workload: &Workload<'_>) -> Option<(&'a ResourceRef, Message<'a>)> {
    let counts = &index.cluster.log_counts;
    let is_client =
        |it: &&ResourceRef| it.namespace == workload.resource.namespace || index.workload(it).is_some_and(is_router);
    workload.pods.iter().find_map(|pod| {
        let address = format!("{}:", pod.status.as_ref()?.pod_ip.as_ref()?);
        let clients: Vec<_> = counts.naming(&address).filter(is_client).collect();
        clients.into_iter().find_map(|client| {
            let mut errors = counts.open_errors(client).filter(|it| it.line().contains(&address));
            let error =
                errors.find(|it| connection_fault(it.line()).is_some() && it.goes_on(index.now, MIN_REPETITIONS));
            Some((client, error?))
        })
    })
}
