//! Access to the ports of Services.

use k8s_openapi::{
    api::core::v1::{Container, Service, ServicePort},
    apimachinery::pkg::util::intstr::IntOrString,
};

use super::address::is_auxiliary;

pub(crate) fn offered_ports(service: &Service) -> impl Iterator<Item = &ServicePort> {
    service.spec.iter().flat_map(|spec| spec.ports.iter().flatten())
}

/// Returns whether all ports of a Service are for metrics, health checks or debugging.
pub(crate) fn is_for_monitoring(service: &Service) -> bool {
    offered_ports(service).next().is_some()
        && offered_ports(service).all(|port| port.name.as_deref().is_some_and(is_auxiliary))
}

/// Returns whether clients connect to the pods or to another host, without a port of the Service.
pub(crate) fn is_headless(service: &Service) -> bool {
    let spec = service.spec.as_ref();
    spec.is_some_and(|spec| spec.cluster_ip.as_deref() == Some("None") || spec.type_.as_deref() == Some("ExternalName"))
}

/// Returns the number of the port to which a Service sends, or None for a name.
pub(crate) fn target_number(port: &ServicePort) -> Option<i32> {
    match &port.target_port {
        Some(IntOrString::Int(number)) => Some(*number),
        Some(IntOrString::String(_)) => None,
        None => Some(port.port),
    }
}

/// Returns the port to which a Service sends, also if it names a port of one of the containers.
pub(crate) fn target_in<'c>(port: &ServicePort, containers: impl IntoIterator<Item = &'c Container>) -> Option<i32> {
    let Some(IntOrString::String(name)) = &port.target_port else {
        return target_number(port);
    };
    let mut declared = containers.into_iter().flat_map(|it| it.ports.iter().flatten());
    Some(declared.find(|it| it.name.as_ref() == Some(name))?.container_port)
}
