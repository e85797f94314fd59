//! Recognizes the workloads that keep data.

use super::{Workload, service::offered_ports};
use crate::{
    logs::{
        engines::{ENGINES, Engine},
        protocols::Protocols,
    },
    model::{settings::words, text::has_any},
};

/// Programs beside databases that lose data with a restart.
const STORES: &str = "activemq|beanstalkd|consul|emqx|etcd|hazelcast|kafka|memcached|minio|mosquitto|nats|nsqd|\
                      rabbitmq|vault|zookeeper";

impl Engine {
    pub(crate) fn runs_in(&self, workload: &Workload<'_>) -> bool {
        let mut containers = workload.spec().into_iter().flat_map(|spec| &spec.containers);
        containers.any(|container| {
            let image = container.image.as_deref().and_then(|image| image.rsplit('/').next());
            let image = image.and_then(|image| image.split([':', '@']).next());
            // The images also contain the clients, but those have no Service.
            let mut offered = workload.services.iter().flat_map(|service| offered_ports(service));
            let has_image = image.is_some_and(|image| self.images.contains(&image)) && !workload.services.is_empty();
            let mut declared = container.ports.iter().flatten();
            has_image
                || declared.any(|port| port.container_port == self.port)
                || offered.any(|port| port.port == self.port)
        })
    }
}

pub(crate) fn is_database(workload: &Workload<'_>) -> bool {
    !workload.is_batch() && ENGINES.iter().any(|engine| engine.runs_in(workload))
}

pub(crate) fn is_store(workload: &Workload<'_>) -> bool {
    let mut programs = workload
        .containers()
        .flat_map(|it| it.image.iter().chain(it.command.iter().flatten().take(1)));
    is_database(workload) || programs.any(|program| has_any(&words(program), STORES))
}

pub(crate) fn spoken_by(server: &Workload<'_>) -> Protocols {
    let offered = server.services.iter().flat_map(|it| offered_ports(it));
    let ports = offered.filter_map(|it| u16::try_from(it.port).ok());
    Protocols::named_in(server.image().into_iter().chain([server.resource.name.as_str()])).with_ports(ports)
}
