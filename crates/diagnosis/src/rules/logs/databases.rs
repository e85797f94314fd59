//! Finds the database that an error of a client is about.

use std::ptr;

use jiff::SignedDuration;

pub(crate) use crate::facts::stores::{is_database, is_store};
use crate::{
    facts::{
        Index, PodContext, Workload,
        address::has_number,
        metadata::{created, name},
    },
    graph::{
        claims,
        errors::names_outside_host,
        hosts::{self, Host},
    },
    logs::{programs::Role, servers::servers},
    model::Symptom,
    rules::services,
};

/// The objects of one installation are created within this time.
const INSTALL_TIME: SignedDuration = SignedDuration::from_mins(2);

/// Returns whether an error comes from the kind of database that a workload runs, or its driver.
pub(crate) fn is_error_of_database(line: &str, workload: &Workload<'_>) -> bool {
    let lower = line.to_lowercase();
    // A number can also be that of an order.
    let is_named = |text: &str| lower.contains(text) && !text.starts_with(char::is_numeric);
    Role::Database
        .programs()
        .any(|engine| engine.errors.iter().any(is_named) && engine.runs_in(workload))
}

/// Returns the database that an error of a client is about, if it runs in the cluster.
pub(super) fn find<'i, 'a>(pod: &PodContext<'i, 'a>, error: &str) -> Option<&'i Workload<'a>> {
    named(pod, error).or_else(|| guess(pod, error))
}

/// Returns the database that gets the problem of a client. A guessed one can open an incident,
/// but must not take the client into one that somebody may have acknowledged.
pub(super) fn to_blame<'i, 'a>(pod: &PodContext<'i, 'a>, error: &str) -> Option<&'i Workload<'a>> {
    let past = &pod.index.cluster.past;
    named(pod, error).or_else(|| {
        let database = guess(pod, error)?;
        let is_reported = past.reported.keys().any(|(object, _)| *object == database.resource);
        // A new process does not know the clients of an incident.
        let has_client =
            past.roots.get(&pod.workload.resource) == Some(&database.resource) || past.resumption.is_some();
        (database.has_all_replicas() && (!is_reported || has_client)).then_some(database)
    })
}

/// Notes the databases in its namespace that a client can have failed to reach.
pub(super) fn link(pod: &PodContext<'_, '_>, error: &str, symptom: &mut Symptom) {
    let (index, client) = (pod.index, pod.workload);
    if names_outside_host(index, client, error) {
        return;
    }
    let (host, fits) = (hosts::look_up(index, client, error).map(|it| it.host), fits(error));
    for database in index.workloads_in(&client.resource.namespace).filter(|it| fits(it)) {
        if matches!(host, Some(Host::Pod(named)) if database.pods.iter().any(|it| ptr::eq(*it, named))) {
            symptom.consequence_of.push(database.resource.clone());
        } else {
            symptom.guessed_causes.push(database.resource.clone());
        }
    }
}

/// Returns a test for the databases of the kind that an error tells, or else for all.
fn fits(error: &str) -> impl Fn(&Workload<'_>) -> bool + use<> {
    let lower = error.to_lowercase();
    let engine = Role::Database.programs().find(|engine| {
        engine.port.is_some_and(|port| has_number(&lower, i32::from(port))) || engine.errors.occur_in(&lower)
    });
    move |workload| is_database(workload) && engine.is_none_or(|engine| engine.runs_in(workload))
}

/// Returns the database that an error or the settings of a client name.
fn named<'i, 'a>(pod: &PodContext<'i, 'a>, error: &str) -> Option<&'i Workload<'a>> {
    let (index, client, fits) = (pod.index, pod.workload, fits(error));
    if fits(client) {
        return Some(client);
    }
    if is_elsewhere(pod, error) {
        return None;
    }
    let addressed = hosts::look_up(index, client, error).and_then(hosts::Target::service);
    let named = addressed.or_else(|| services::named_service(index, client, error));
    let named = named.map(|service| index.with_workloads(service));
    let callees = index.callees(client).into_iter();
    let callees = callees.filter(|callee| claims::has_say(&client.resource, callee));
    let used = named.into_iter().flatten().chain(callees);
    used.filter_map(|resource| index.workload(&resource))
        .find(|it| fits(it))
}

/// Returns whether an error names an outside host, or a Service of another namespace. A line in a
/// log must not cause a finding there.
fn is_elsewhere(pod: &PodContext<'_, '_>, error: &str) -> bool {
    let (index, client) = (pod.index, pod.workload);
    let addressed = hosts::look_up(index, client, error).and_then(hosts::Target::service);
    addressed.is_some_and(|service| service.metadata.namespace.as_ref() != Some(&client.resource.namespace))
        || names_outside_host(index, client, error)
}

/// Returns the only database in the namespace of a client, or the only one that is named after the
/// client. The address is usually in a Secret, which is never read.
fn guess<'i, 'a>(pod: &PodContext<'i, 'a>, error: &str) -> Option<&'i Workload<'a>> {
    let (index, client, fits) = (pod.index, pod.workload, fits(error));
    let has_unknown_address = !servers(error).is_empty() && hosts::look_up(index, client, error).is_none();
    if has_unknown_address || is_elsewhere(pod, error) {
        return None;
    }
    let neighbors = index.workloads_in(&client.resource.namespace);
    let mut databases: Vec<_> = neighbors.filter(|it| fits(it)).collect();
    if databases.len() > 1 {
        let application = client.resource.name.split('-').next()?;
        databases.retain(|database| database.resource.name.starts_with(application));
    }
    (databases.len() == 1).then(|| databases[0])
}

/// Returns the claim of a database if it is older than the Secret with its password. Images set the
/// password only when they initialize an empty volume.
pub(super) fn claim_before_secret(index: &Index<'_>, database: &Workload<'_>, secret: &str) -> Option<String> {
    let (spec, resource) = (database.template?.spec.as_ref()?, &database.resource);
    if Role::PasswordAtStart.programs().any(|engine| engine.runs_in(database)) {
        return None;
    }
    let variables = spec
        .containers
        .iter()
        .flat_map(|container| container.env.iter().flatten());
    let keys = variables.filter_map(|variable| Some(&variable.value_from.as_ref()?.secret_key_ref.as_ref()?.name));
    let imports = spec
        .containers
        .iter()
        .flat_map(|container| container.env_from.iter().flatten());
    let imports = imports.filter_map(|source| Some(&source.secret_ref.as_ref()?.name));
    let volumes = || spec.volumes.iter().flatten();
    let files = volumes().filter_map(|volume| volume.secret.as_ref()?.secret_name.as_ref());
    keys.chain(imports).chain(files).find(|used| *used == secret)?;
    // Without the right to list Secrets, the age of the workload tells of a new installation.
    let mut secrets = index.configs("Secret", &resource.namespace).iter().copied();
    let metadata = secrets.find(|other| name(other) == secret);
    let writes = metadata
        .into_iter()
        .flat_map(|secret| secret.managed_fields.iter().flatten());
    let writes = writes.filter_map(|entry| Some(entry.time.as_ref()?.0));
    let written = writes.chain(created(metadata.or(database.metadata)?)).max()?;
    let named = volumes().filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.clone()));
    let mounts = spec
        .containers
        .iter()
        .flat_map(|container| container.volume_mounts.iter().flatten());
    let mut claims = named.chain(mounts.map(|mount| format!("{}-{}-0", mount.name, resource.name)));
    claims.find(|claim| {
        let time = index
            .claim(&resource.namespace, claim)
            .and_then(|claim| created(&claim.metadata));
        time.is_some_and(|time| written.duration_since(time) > INSTALL_TIME)
    })
}
