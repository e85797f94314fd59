//! `ExecDiagnostic`: runs a command that only reads.

use super::{Input, is_allowed_command, pods, workloads::container_index};
use crate::{
    Check, Request,
    draft::Builder,
    object::Object as _,
    reads::{Stop, refuse},
};
use opsdeck_api::phrase;

/// The whole command lines that may run, by topic. They run without a shell.
///
/// `env` and `/proc/1/environ` are left out, because they show the Secrets of the container.
#[rustfmt::skip]
pub const ALLOWED_COMMANDS: [(&str, &[&str]); 7] = [
    ("Processes", &[
        "ps", "ps aux", "ps -ef", "top -b -n1", "uname -a", "uptime", "id", "whoami", "hostname", "date",
        "cat /etc/os-release",
    ]),
    ("Disk and memory", &["df -h", "df -i", "free -m", "free -h", "du -sh /tmp", "mount"]),
    ("Control groups", &[
        "cat /sys/fs/cgroup/memory.max", "cat /sys/fs/cgroup/memory.current", "cat /sys/fs/cgroup/memory.events",
        "cat /sys/fs/cgroup/memory.stat", "cat /sys/fs/cgroup/cpu.max", "cat /sys/fs/cgroup/cpu.stat",
        "cat /sys/fs/cgroup/memory/memory.limit_in_bytes", "cat /sys/fs/cgroup/memory/memory.usage_in_bytes",
        "cat /sys/fs/cgroup/memory/memory.oom_control", "cat /sys/fs/cgroup/cpu/cpu.stat",
    ]),
    ("Kernel", &[
        "cat /proc/1/limits", "cat /proc/1/status", "cat /proc/meminfo", "cat /proc/loadavg", "cat /proc/net/sockstat",
    ]),
    ("Sockets and routes", &["ss -s", "ss -tlnp", "netstat -an", "netstat -tlnp", "ip addr", "ip route"]),
    ("DNS and API server", &[
        "cat /etc/resolv.conf", "cat /etc/hosts", "nslookup kubernetes.default",
        "nslookup kubernetes.default.svc.cluster.local", "nslookup kube-dns.kube-system",
        "dig kubernetes.default.svc.cluster.local", "getent hosts kubernetes.default", "nc -zv kubernetes.default 443",
        "nc -zv kube-dns.kube-system 53",
    ]),
    ("Local endpoints", &[
        "curl -s localhost/health", "curl -s localhost/healthz", "curl -s localhost:8080/health",
        "curl -s localhost:8080/healthz", "curl -s localhost:8080/readyz", "curl -s localhost:8080/metrics",
        "curl -s localhost:9090/metrics", "curl -s localhost:15020/healthz/ready", "wget -qO- localhost/health",
        "wget -qO- localhost/healthz", "wget -qO- localhost:8080/health", "wget -qO- localhost:8080/healthz",
        "wget -qO- localhost:8080/readyz", "wget -qO- localhost:8080/metrics", "wget -qO- localhost:9090/metrics",
    ]),
];

pub(super) fn exec(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let command: Vec<_> = input.text("command").split_whitespace().map(str::to_owned).collect();
    let line = command.join(" ");
    if !is_allowed_command(&line) {
        return refuse("ExecDiagnostic runs only the commands in docs/reference/actions.md, such as df -h or ps aux.");
    }
    let target = builder.target()?;
    let mut candidates = builder.objects.pods(&target)?;
    let name = input.text("container");
    candidates.retain(|pod| {
        let name = container_index(&pod["spec"], name).map(|index| &pod["spec"]["containers"][index]["name"]);
        let mut statuses = pod.items("/status/containerStatuses").iter();
        statuses.any(|status| Some(&status["name"]) == name && status["state"]["running"].is_object())
    });
    let Ok(pod) = pods::select(&candidates, &target, input) else {
        return refuse(phrase!(
            "{} has no such running container. Check pod and container.",
            target.label()
        ));
    };
    let container = input
        .get("container")
        .unwrap_or(pod.text("/spec/containers/0/name"))
        .into();
    let request = Request::Exec { container, command };
    builder.add(
        phrase!("Run {} in {}", line, pod.label()),
        pod,
        request,
        Check::Output,
        false,
    );
    Ok(())
}
