use super::{HIDDEN_REASON, Project, instance_detail, instance_item};
use crate::catalog::Catalog;
use jiff::{Timestamp, ToSpan};
use k8s_openapi::{
    api::core::v1::{EnvVar, EnvVarSource, ResourceRequirements, SecretKeySelector},
    apimachinery::pkg::api::resource::Quantity,
};
use opsdeck_api::instance::{DrivesAiops, InstanceDetail, InstanceItem};
use opsdeck_domain::instances::active::{ActiveInstance, InstanceChoice, InstanceName};
use opsdeck_resources::{
    ConditionStatus::{False, True},
    Instance, SecretKeyRef, SecretRef, Typed as _,
    instance_pipeline::{Mcp, McpServer, Watcher},
    instance_pod::{Image, InstanceServer, Scheduling, Security, ServerTls},
};
use opsdeck_testkit::fixtures::{at, incident, insight, instance, noon, texts};
use proptest::prelude::*;
use serde_json::json;

fn item(instance: &Instance) -> InstanceItem {
    instance_item(instance, &ActiveInstance::NoneReady)
}

fn detail(instance: &Instance) -> InstanceDetail {
    instance_detail(instance, item(instance), noon())
}

fn encrypted(instance: &mut Instance) {
    instance.spec.server.get_or_insert_default().tls = Some(ServerTls {
        enabled: true,
        secret_name: "main-tls".into(),
        ..ServerTls::default()
    });
}

#[test]
fn conditions_have_fixed_order() {
    let main = instance("main")
        .with(encrypted)
        .condition("ServerReachable", True, "")
        .condition("Available", False, "1/2")
        .condition("Odd", True, "");
    let item = item(&main);
    let said: Vec<_> = item
        .conditions
        .iter()
        .map(|condition| (&*condition.kind, &*condition.status))
        .collect();
    assert_eq!(
        said,
        [
            ("TLSConfigured", "Unknown"),
            ("AuthenticationConfigured", "Unknown"),
            ("OperatorCredentialConfigured", "Unknown"),
            ("Available", "False"),
            ("ServerReachable", "True"),
        ]
    );
    assert_eq!(item.conditions[3].message.as_deref(), Some("1/2"));
    assert_eq!(
        (item.first_failed.as_deref(), item.server_reachable),
        (Some("TLSConfigured"), Some(true))
    );
}

#[test]
fn disabled_tls_has_a_reason() {
    let plain = item(&instance("main"));
    assert_eq!(plain.conditions[0].reason.as_deref(), Some("TLSDisabled"));
    let partial = instance("main").with(encrypted).condition("Available", True, "");
    assert_eq!(item(&partial).conditions[0].reason, None);
}

#[test]
fn missing_status_has_a_reason() {
    let stray = item(&instance("main").with(encrypted).with(|main| main.status = None));
    for condition in stray.conditions {
        assert_eq!(
            (&*condition.status, condition.reason.as_deref()),
            ("Unknown", Some("NoStatus"))
        );
        assert!(condition.message.unwrap().contains("--manage-instances"));
    }
}

#[test]
fn unready_instance_suggests_describing_pods() {
    let unready = instance("main")
        .condition("Available", False, "0/1 replicas ready")
        .with(|main| main.status.as_mut().unwrap().conditions[0].reason = "DeploymentNotReady".into());
    let commands = detail(&unready).fix_commands;
    assert_eq!(
        commands[0],
        "kubectl --namespace shop describe pods --selector app.kubernetes.io/name=chatcli,app.kubernetes.io/instance=main"
    );
}

#[test]
fn ready_instance_has_no_failed_condition() {
    let types = [
        "TLSConfigured",
        "AuthenticationConfigured",
        "OperatorCredentialConfigured",
        "Available",
        "ServerReachable",
    ];
    let healthy = types
        .iter()
        .fold(instance("main"), |instance, type_| instance.condition(type_, True, ""));
    assert_eq!(item(&healthy).first_failed, None);
    let broken = healthy.with(|instance| instance.status.as_mut().unwrap().conditions[2].status = False);
    assert_eq!(
        item(&broken).first_failed.as_deref(),
        Some("OperatorCredentialConfigured")
    );
}

#[test]
fn missing_values_are_null() {
    let shown = serde_json::to_value(detail(&instance("main"))).unwrap();
    for member in [
        "model",
        "version",
        "serverReachable",
        "image",
        "probedAt",
        "observedGeneration",
    ] {
        assert_eq!(shown.get(member), Some(&json!(null)), "{member}");
    }
    assert_eq!(
        (&shown["replicas"], &shown["readyReplicas"], &shown["ready"]),
        (&json!(1), &json!(0), &json!(false))
    );
    assert_eq!(shown["endpoint"], "main.shop.svc.cluster.local:50051");
    assert_eq!(
        shown["tls"],
        json!({"enabled": false, "secretName": null, "clientCASecretName": null})
    );
}

#[test]
fn detail_contains_image_and_endpoint() {
    let main = instance("main").with(encrypted).with(|instance| {
        instance.spec.image = Some(Image {
            repository: "ghcr.io/diillson/chatcli".into(),
            tag: "1.214.0".into(),
            ..Image::default()
        });
        instance.spec.server.as_mut().unwrap().port = 6000;
        instance.spec.resources = Some(Box::new(ResourceRequirements {
            limits: Some([("memory".to_owned(), Quantity("1Gi".into()))].into()),
            requests: Some([("cpu".to_owned(), Quantity("100m".into()))].into()),
            ..ResourceRequirements::default()
        }));
        instance.status.get_or_insert_default().server_probe_time = Some(noon());
    });
    let shown = detail(&main);
    assert_eq!(shown.image.as_deref(), Some("ghcr.io/diillson/chatcli:1.214.0"));
    assert_eq!(shown.endpoint, "main.shop.svc.cluster.local:6000");
    assert_eq!(shown.tls.secret_name.as_deref(), Some("main-tls"));
    assert_eq!(
        serde_json::to_value(&shown.resources).unwrap(),
        json!({"limits.memory": "1Gi", "requests.cpu": "100m"})
    );
    assert_eq!(shown.probed_at.as_deref(), Some("2026-09-23T12:00:00Z"));
}

#[test]
fn environment_values_are_masked() {
    let variable = |name: &str, value: &str| EnvVar {
        name: name.into(),
        value: Some(value.into()),
        value_from: None,
    };
    let main = instance("main").with(|instance| {
        let selector = SecretKeySelector {
            name: "main-env".into(),
            key: "token".into(),
            optional: None,
        };
        let source = EnvVarSource {
            secret_key_ref: Some(selector),
            ..EnvVarSource::default()
        };
        instance.spec.extra_env = vec![
            variable("LOG_LEVEL", "debug"),
            variable("EMPTY", ""),
            EnvVar {
                name: "TOKEN".into(),
                value: None,
                value_from: Some(source),
            },
        ];
    });
    assert_eq!(
        serde_json::to_value(detail(&main).env).unwrap(),
        json!({"LOG_LEVEL": "***", "EMPTY": "", "TOKEN": "Secret main-env, key token"})
    );
}

#[test]
fn variable_called_key_is_masked() {
    let mut lines = Default::default();
    super::flatten("env", "env", &json!({"name": "github", "key": "s3cr3t"}), &mut lines);
    assert_eq!(json!(lines), json!({"env.name": "***", "env.key": "***"}));
}

#[test]
fn settings_are_masked() {
    let main = instance("main").with(|instance| {
        instance.spec.api_keys = Some(SecretRef {
            name: "chatcli-api-keys".into(),
        });
        instance.spec.watcher = Some(Box::new(Watcher {
            enabled: true,
            interval: "30s".into(),
            window: "2h".into(),
            ..Watcher::default()
        }));
        instance.spec.server = Some(Box::new(InstanceServer {
            port: 50051,
            metrics_port: 9090,
            token: Some(SecretKeyRef {
                name: "main-auth".into(),
                key: "token".into(),
            }),
            security: Some(Box::new(Security {
                jwt_issuer: "me".into(),
                ..Security::default()
            })),
            ..InstanceServer::default()
        }));
        instance.spec.scheduling = Some(Box::new(Scheduling {
            pod_annotations: texts(&[("vault.token", "s3cr3t"), ("team", "sre")]),
            ..Scheduling::default()
        }));
    });
    let settings = detail(&main).settings;
    let said = |path: &str| settings.get(path).map(opsdeck_api::Phrase::as_str);
    assert_eq!(said("apiKeys.name"), Some("chatcli-api-keys"));
    assert_eq!(said("watcher.interval"), Some("30s"));
    assert_eq!(said("server.token"), Some("Secret main-auth, key token"));
    assert_eq!(said("server.security.jwtIssuer"), Some("me"));
    assert_eq!(said("server.port"), None, "part of the address");
    assert_eq!(said("scheduling.podAnnotations.vault.token"), Some("***"));
    assert_eq!(said("scheduling.podAnnotations.team"), Some("sre"));
}

/// All Instances of a catalog with their verdicts, by name.
fn activity(catalog: &Catalog) -> Vec<(String, DrivesAiops)> {
    let snapshot = catalog.snapshot();
    let mut activity: Vec<_> = (snapshot.table::<Instance>().iter())
        .map(|row| serde_json::from_slice::<InstanceItem>(&row.item).unwrap())
        .map(|item| (item.name, item.drives_aiops))
        .collect();
    activity.sort_by(|a, b| a.0.cmp(&b.0));
    activity
}

/// Assigns the verdicts to the Instances `a`, `b` and `c`, in this order.
fn verdicts(verdicts: &[DrivesAiops]) -> Vec<(String, DrivesAiops)> {
    let names = ["a", "b", "c"].into_iter().map(str::to_owned);
    names.zip(verdicts.iter().copied()).collect()
}

#[test]
fn active_instance_follows_newest_objects() {
    use DrivesAiops::{No, Unknown, Yes};
    let catalog = Catalog::new(1);
    let instances = [instance("a").ready(), instance("b").ready(), instance("c")];
    catalog.apply(instances.map(|instance| instance.object()).into(), noon());
    assert_eq!(activity(&catalog), verdicts(&[Unknown, Unknown, No]));

    let later = incident().named("later").created("2026-09-23T12:30:00Z");
    catalog.apply(vec![incident().with_instance("b").object(), later.object()], noon());
    assert_eq!(
        activity(&catalog),
        verdicts(&[No, Yes, No]),
        "one without the label does not count"
    );

    let labelled = insight()
        .created("2026-09-23T13:00:00Z")
        .labelled("platform.chatcli.io/instance", "a")
        .labelled("platform.chatcli.io/instance-namespace", "shop");
    catalog.apply(vec![labelled.object()], noon() + 1.hour());
    assert_eq!(activity(&catalog), verdicts(&[Yes, No, No]));

    catalog.tick(at("2026-09-24T12:59:59Z"));
    assert_eq!(activity(&catalog)[0].1, Yes);
    catalog.tick(at("2026-09-24T13:01:00Z"));
    assert_eq!(activity(&catalog), verdicts(&[Unknown, Unknown, No]));

    catalog.apply(vec![instance("a").object()], at("2026-09-24T13:02:00Z"));
    assert_eq!(activity(&catalog), verdicts(&[No, Yes, No]), "the only ready one");
}

#[test]
fn readiness_updates_the_other_instances() {
    use DrivesAiops::{No, Unknown, Yes};
    let catalog = Catalog::new(1);
    for (changed, expected) in [
        (instance("a").ready(), &[Yes][..]),
        (instance("b").ready(), &[Unknown, Unknown]),
        (instance("b"), &[Yes, No]),
        (instance("b").ready(), &[Unknown, Unknown]),
    ] {
        catalog.apply(vec![changed.object()], noon());
        assert_eq!(activity(&catalog), verdicts(expected));
    }
    catalog.delete(vec![instance("b").object().address()], noon());
    assert_eq!(activity(&catalog), verdicts(&[Yes]));
}

#[test]
fn active_instance_is_updated_each_minute() {
    let catalog = Catalog::new(1);
    let now: Timestamp = at("2026-09-23T12:00:30.5Z");
    catalog.apply(vec![instance("a").ready().object()], now);
    assert_eq!(catalog.snapshot().next_change(), Some(at("2026-09-23T12:01:00Z")));
}

proptest! {
    #[test]
    fn secrets_are_never_shown(name in "[A-Z_]{1,12}", plain in "[a-z ]{0,6}") {
        let planted = format!("{plain}S3CR3T");
        let main = instance("main").with(|instance| {
            instance.spec.extra_env = vec![EnvVar { name: name.clone(), value: Some(planted.clone()), value_from: None }];
            instance.spec.mcp = Some(Box::new(Mcp {
                enabled: true,
                servers: vec![McpServer {
                    name: "tools".into(),
                    args: vec!["--header".into(), planted.clone()],
                    env: [(name.clone(), planted.clone())].into(),
                    url: format!("https://tools.example/{planted}").replace(' ', "+"),
                    ..McpServer::default()
                }],
                ..Mcp::default()
            }));
        });
        let copy = serde_json::to_string(&main.spec).unwrap();
        let main = main.annotated("kubectl.kubernetes.io/last-applied-configuration", &copy);
        let shown = serde_json::to_string(&detail(&main)).unwrap();
        prop_assert!(!shown.contains("S3CR3T"), "{}", shown);
        prop_assert!(shown.contains("mcp.servers.1.name"));
    }
}

#[test]
fn fix_commands_contain_only_valid_names() {
    let commands = |name| {
        let unreachable = instance(name).with(encrypted).condition("ServerReachable", False, "");
        detail(&unreachable).fix_commands
    };
    assert!(commands("chatcli")[0].ends_with(" logs deployment/chatcli"));
    assert!(commands("$(reboot)").is_empty());
}

#[test]
fn masking_leaves_fix_commands_intact() {
    for condition in ["AuthenticationConfigured", "OperatorCredentialConfigured"] {
        let commands = detail(&instance("main").condition(condition, False, "")).fix_commands;
        assert!(commands.iter().any(|command| command.ends_with(" --from-file=token")));
        assert_eq!(
            crate::json::to_masked_bytes(&commands),
            crate::json::to_bytes(&commands)
        );
    }
}

#[test]
fn fix_command_creates_the_named_secret() {
    let mut main = Instance::clone(&instance("main").with(encrypted));
    let observed = opsdeck_instances::Observed::default();
    let desired = opsdeck_instances::desired(&main, &observed, &Default::default());
    main.status = Some(opsdeck_instances::status(&main, &observed, &desired, &[], None, noon()));
    let commands = detail(&main).fix_commands;
    assert_eq!(commands.len(), 1);
    assert!(commands[0].contains(" create secret generic main-tls --from-file=tls.crt "));
}

#[test]
fn refused_namespace_is_shown_and_redacted() {
    let main = instance("main")
        .condition("Reconciled", False, "No rights in vault.")
        .with(|main| {
            main.spec.watcher.get_or_insert_default().namespace = "vault".into();
        });
    let sixth = |instance: &Instance| item(instance).conditions[5].message.clone().unwrap();
    assert_eq!(sixth(&main), "No rights in vault.");
    assert_eq!(sixth(&Project::redacted(&*main).unwrap()), HIDDEN_REASON);
}

#[test]
fn condition_of_aiops_is_shown() {
    let main = instance("main").condition("AIOpsApplied", False, "No effect.");
    assert_eq!(item(&main).conditions[5].message.as_deref(), Some("No effect."));
}

#[test]
fn only_named_instance_drives_aiops() {
    let drives = |choice, names: &[&'static str]| {
        let catalog = Catalog::new(1).with_instance_choice(choice);
        let objects = names.iter().map(|name| instance(name).ready().object());
        catalog.apply(objects.collect(), noon());
        let snapshot = catalog.snapshot();
        let row = snapshot.table::<Instance>().named("a").next().unwrap();
        serde_json::from_slice::<InstanceItem>(&row.item).unwrap().drives_aiops
    };
    let named = |name: &str| {
        InstanceChoice::Named(InstanceName {
            namespace: instance("a").namespace().into(),
            name: name.into(),
        })
    };
    assert_eq!(drives(named("a"), &["a", "b"]), DrivesAiops::Yes);
    assert_eq!(drives(named("b"), &["a"]), DrivesAiops::No);
    assert_eq!(drives(InstanceChoice::Unnamed, &["a"]), DrivesAiops::No);
}
