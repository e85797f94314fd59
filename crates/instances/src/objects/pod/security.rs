//! Security contexts that meet the restricted Pod Security Standard:
//! <https://kubernetes.io/docs/concepts/security/pod-security-standards/>

use k8s_openapi::api::core::v1::{Capabilities, PodSecurityContext, SeccompProfile, SecurityContext};
use opsdeck_resources::Instance;

const USER: i64 = 1000;
const APP_ARMOR_ANNOTATION: &str = "container.apparmor.security.beta.kubernetes.io/";
const SELINUX_TYPES: [&str; 5] = [
    "",
    "container_t",
    "container_init_t",
    "container_kvm_t",
    "container_engine_t",
];
const SAFE_SYSCTLS: [&str; 12] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

pub fn container_context() -> SecurityContext {
    SecurityContext {
        allow_privilege_escalation: Some(false),
        read_only_root_filesystem: Some(true),
        capabilities: Some(Capabilities {
            add: None,
            drop: Some(vec!["ALL".into()]),
        }),
        ..SecurityContext::default()
    }
}

/// Returns `spec.securityContext` with the settings that the standard requires. A context with
/// `runAsNonRoot` gets no user, so that a platform such as OpenShift can assign one.
pub(super) fn pod_context(instance: &Instance) -> PodSecurityContext {
    let given = instance.spec.security_context.as_deref().cloned();
    let mut context = given.unwrap_or_else(|| PodSecurityContext {
        run_as_user: Some(USER),
        fs_group: Some(USER),
        fs_group_change_policy: Some("OnRootMismatch".into()),
        ..PodSecurityContext::default()
    });
    if context.run_as_non_root.is_none() {
        context.run_as_non_root = Some(true);
        // The kubelet refuses an image that names root, or names its user without a number.
        context.run_as_user.get_or_insert(USER);
    }
    context.seccomp_profile.get_or_insert_with(|| SeccompProfile {
        type_: "RuntimeDefault".into(),
        localhost_profile: None,
    });
    context
}

/// Returns the paths of the fields that violate the standard.
pub(crate) fn violations(instance: &Instance) -> Vec<String> {
    let context = pod_context(instance);
    let is_confined = |profile: &str| matches!(profile, "RuntimeDefault" | "Localhost");
    let is_set = |text: &Option<String>| text.as_deref().is_some_and(|text| !text.is_empty());
    let selinux = context.se_linux_options.unwrap_or_default();
    let has_selinux_type = SELINUX_TYPES.contains(&selinux.type_.as_deref().unwrap_or_default());
    let mut sysctls = context.sysctls.iter().flatten();
    #[rustfmt::skip]
    let fields = [
        ("runAsNonRoot", context.run_as_non_root == Some(false)),
        ("runAsUser", context.run_as_user == Some(0)),
        ("seccompProfile", context.seccomp_profile.is_some_and(|profile| !is_confined(&profile.type_))),
        ("appArmorProfile", context.app_armor_profile.is_some_and(|profile| !is_confined(&profile.type_))),
        ("seLinuxOptions", is_set(&selinux.user) || is_set(&selinux.role) || !has_selinux_type),
        ("sysctls", sysctls.any(|sysctl| !SAFE_SYSCTLS.contains(&sysctl.name.as_str()))),
        ("windowsOptions", context.windows_options.is_some_and(|options| options.host_process == Some(true))),
    ];
    let fields = (fields.into_iter())
        .filter(|(_, is_violated)| *is_violated)
        .map(|(field, _)| format!("spec.securityContext.{field}"));
    let annotations = (instance.spec.scheduling.iter())
        .flat_map(|scheduling| &scheduling.pod_annotations)
        .filter(|(key, _)| key.starts_with(APP_ARMOR_ANNOTATION))
        .filter(|(_, profile)| *profile != "runtime/default" && !profile.starts_with("localhost/"))
        .map(|(key, _)| format!("spec.scheduling.podAnnotations[{key}]"));
    fields.chain(annotations).collect()
}
