//! Recognizes the workloads that keep data.

use k8s_openapi::api::core::v1::Container;

use super::{Workload, service::offered_ports};
use crate::logs::{
    programs::{Program, Role},
    protocols::Protocols,
};

impl Program {
    /// Returns whether a workload is a server of this database.
    pub(crate) fn runs_in(&self, workload: &Workload<'_>) -> bool {
        let mut programs = images_and_commands(workload).filter_map(Self::of_image);
        ports(workload).any(|port| self.has_port(port))
            || (!workload.services.is_empty() && programs.any(|program| program.title == self.title))
    }
}

pub(crate) fn is_database(workload: &Workload<'_>) -> bool {
    if workload.is_batch() {
        return false;
    }
    let has_port = ports(workload).any(|port| Role::Database.programs().any(|database| database.has_port(port)));
    // The images also contain the clients, but those have no Service.
    has_port || (!workload.services.is_empty() && runs(workload, Role::Database))
}

pub(crate) fn is_store(workload: &Workload<'_>) -> bool {
    is_database(workload) || runs(workload, Role::Store)
}

/// Returns whether a workload runs a program with a role. A renamed image, such as `acme-kafka`,
/// also needs the port of the program, because clients have such names, too.
pub(crate) fn runs(workload: &Workload<'_>, role: Role) -> bool {
    let is_mentioned = |program: &Program| images_and_commands(workload).any(|image| program.images.occur_in(image));
    images_and_commands(workload).any(|image| role.has_image(image))
        || ports(workload).any(|port| {
            role.programs()
                .any(|program| program.has_port(port) && is_mentioned(program))
        })
}

pub(crate) fn spoken_by(server: &Workload<'_>) -> Protocols {
    let offered = server.services.iter().flat_map(|it| offered_ports(it));
    let usual = server.image().and_then(|image| Program::of_image(image)?.port);
    let ports = offered.filter_map(|it| u16::try_from(it.port).ok()).chain(usual);
    Protocols::named_in(server.image().into_iter().chain([server.resource.name.as_str()])).with_ports(ports)
}

/// Clients have the names of protocols in their own names, too, so only a store speaks one.
pub(crate) fn protocols_of_store(workload: &Workload<'_>) -> Protocols {
    if is_store(workload) {
        spoken_by(workload)
    } else {
        Protocols::default()
    }
}

/// Leaves out init containers, which use the image of a server to wait for it or to prepare it.
fn main_containers<'w>(workload: &'w Workload<'_>) -> &'w [Container] {
    workload
        .spec()
        .map(|spec| spec.containers.as_slice())
        .unwrap_or_default()
}

fn images_and_commands<'w>(workload: &'w Workload<'_>) -> impl Iterator<Item = &'w str> {
    let containers = main_containers(workload).iter();
    let names = containers.flat_map(|it| it.image.iter().chain(it.command.iter().flatten().take(1)));
    names.map(String::as_str)
}

fn ports(workload: &Workload<'_>) -> impl Iterator<Item = i32> {
    let declared = main_containers(workload)
        .iter()
        .flat_map(|it| it.ports.iter().flatten());
    let offered = workload.services.iter().flat_map(|service| offered_ports(service));
    declared
        .map(|port| port.container_port)
        .chain(offered.map(|port| port.port))
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::PodTemplateSpec;
    use serde_json::json;

    use super::{Workload, is_store};

    #[test]
    fn servers_are_stores_unlike_their_clients() {
        for (image, port, expected) in [
            ("acme/kafka-consumer:3", 8080, false),
            ("acme/shop:3", 9092, false),
            ("postgres:17", 8080, false),
            ("acme/patched-kafka:3", 9092, true),
            ("acme/db:3", 5432, true),
            ("clickhouse/clickhouse-server:24.8", 8080, true),
            ("apachepulsar/pulsar:4.0.1", 8080, true),
            ("docker.redpanda.com/redpandadata/redpanda:v24.3.1", 8080, true),
        ] {
            let spec = json!({
                "initContainers": [{"name": "wait", "image": "bitnami/kafka:3.9"}],
                "containers": [{"name": "main", "image": image, "ports": [{"containerPort": port}]}],
            });
            let template: PodTemplateSpec = serde_json::from_value(json!({"spec": spec})).unwrap();
            let workload = Workload {
                template: Some(&template),
                ..Workload::default()
            };
            assert_eq!(is_store(&workload), expected, "{image}");
        }
    }
}
