//! A restart needs a clue that speaks for it.

use std::sync::Arc;

use opsdeck_diagnosis::{Cause, Intervention, Remedy};
use serde_json::{Value, json};

use super::{DAY, FAILED, FAULT, OK, Shop, ago, workload};

impl Shop {
    /// Takes the claim from a pod, and lets its process start some seconds ago.
    fn started(self, name: &str, seconds: i64) -> Self {
        self.edit_pod(name, |pod| {
            pod["spec"]["volumes"] = json!([]);
            pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] = json!(ago(seconds));
            pod["status"]["conditions"][0]["lastTransitionTime"] = json!(ago(seconds));
        })
    }

    fn with_volume(mut self, name: &str, path: &str, empty_dir: &Value) -> Self {
        let name = Some(name.to_owned());
        let mut deployment = json!(**self.0.deployments.iter().find(|it| it.metadata.name == name).unwrap());
        let spec = &mut deployment["spec"]["template"]["spec"];
        spec["volumes"] = json!([{"name": "files", "emptyDir": empty_dir}]);
        spec["containers"][0]["volumeMounts"] = json!([{"name": "files", "mountPath": path}]);
        self.0.deployments.retain(|it| it.metadata.name != name);
        (self.0.deployments).extend([Arc::new(serde_json::from_value(deployment).unwrap())]);
        self
    }
}

fn failing(name: &str, lines: &str) -> Shop {
    let shop = Shop::unchanged().started(name, DAY);
    shop.breaks(name, OK, &format!("{FAILED}\n{lines}"))
}

fn restart_of(name: &str) -> [Remedy; 1] {
    let workload = workload(name);
    [Remedy::ReplacePods { workload }]
}

#[test]
fn leak_gets_restart() {
    let remedies = |line| failing("mail", line).only("mail", Cause::RequestsFail).remedies;
    for line in [
        "ERROR accept: too many open files",
        "ERROR no renderer became free",
        "ERROR timeout while acquiring a channel from the pool",
        "ERROR no free worker",
        "ERROR no free renderer: all are busy",
        "ERROR all 8 slots are in use",
    ] {
        assert_eq!(remedies(line), restart_of("mail"), "{line}");
    }
    assert_eq!(remedies("ERROR the template has no subject"), []);
}

#[test]
fn shortage_elsewhere_gets_no_restart() {
    for line in [
        "ERROR worker 3 cannot render the letter: retries exhausted",
        "ERROR could not handle the letter: the daily quota is used up",
        "ERROR no free IP address for the sender",
        "ERROR no free seats",
        "ERROR worker 3 cannot book the trip: no room is free",
    ] {
        let findings = failing("mail", line).findings();
        assert!(!findings.is_empty(), "{line}");
        assert!(findings.iter().all(|it| it.remedies != restart_of("mail")), "{line}");
    }
}

#[test]
fn new_line_of_any_level_is_remark() {
    for line in ["INFO 214 letters are held in memory", "DEBUG der Puffer hat 214 Briefe"] {
        let shop = failing("mail", &format!("{line}\nERROR accept: too many open files"));
        let finding = shop.only("mail", Cause::RequestsFail);
        assert_eq!(finding.remedies, restart_of("mail"));
        let restart = Intervention {
            objects: vec![workload("mail")],
            fields: Vec::new(),
            ended: vec![workload("mail")],
        };
        let remarks = restart.remarks(&shop.0, Some(&finding), ago(FAULT), ago(0));
        assert_eq!(remarks.iter().map(|it| &it.quote).collect::<Vec<_>>(), [line]);
    }
}

#[test]
fn only_full_temporary_volume_gets_restart() {
    let remedies = |path: &str, empty_dir: Value| {
        let shop = failing("mail", &format!("ERROR write {path}/17: no space left on device"));
        let shop = shop.with_volume("mail", path, &empty_dir);
        shop.only("mail", Cause::DiskFull).remedies
    };
    assert_eq!(remedies("/tmp", json!({})), restart_of("mail"));
    assert_eq!(remedies("/dev/shm", json!({"medium": "Memory"})), restart_of("mail"));
    assert_eq!(remedies("/outbox", json!({"medium": "Memory"})), []);
    assert_eq!(remedies("/outbox", json!({})), []);
}

#[test]
fn similar_path_is_no_temporary_volume() {
    let shop = failing("mail", "ERROR write /outbox/tmp/17: no space left on device");
    let shop = shop.with_volume("mail", "/tmp", &json!({}));
    assert_eq!(shop.only("mail", Cause::DiskFull).remedies, []);
}

#[test]
fn lost_connection_explains_later_errors() {
    let has_restart = |first_error: &str| {
        let lines = |second| match second {
            FAULT => format!("{FAILED}\nERROR no beat to store:80: {first_error}"),
            _ if second > FAULT => OK.into(),
            _ => format!("{FAILED}\nERROR no beat to store:80: illegal seek"),
        };
        let shop = Shop::unchanged().started("orders", DAY).started("store", FAULT);
        let findings = shop.log("orders", 300, lines).findings();
        let mut remedies = findings.iter().flat_map(|it| &it.remedies);
        remedies.any(|it| matches!(it, Remedy::Restart { workload, .. } if workload.name == "orders"))
    };
    assert!(has_restart("broken pipe"));
    assert!(!has_restart("illegal seek"));
}
