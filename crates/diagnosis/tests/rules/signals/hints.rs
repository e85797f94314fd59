//! The open errors of workloads that lose no requests.

use super::*;

const ERROR: &str = "ERROR the channel is archived";

fn hinted(Shop(cluster): &Shop) -> Vec<String> {
    let hints = diagnose(cluster, ago(0)).hints(cluster, ago(0));
    hints.into_iter().map(|it| it.resource.name).collect()
}

#[test]
fn error_every_five_minutes_is_a_hint() {
    let lines = |second| if second % 300 == 40 { ERROR } else { OK }.into();
    assert_eq!(hinted(&Shop::unchanged().log("mail", 700, lines)), ["mail"]);
}

#[test]
fn later_success_ends_a_hint() {
    let until = |end| {
        let lines = |second| {
            if second > end {
                format!("{ERROR}\n{OK}")
            } else {
                OK.into()
            }
        };
        hinted(&Shop::unchanged().log("mail", 400, lines))
    };
    assert_eq!(until(20), ["mail"]);
    assert_eq!(until(90), [""; 0]);
}

#[test]
fn error_of_a_problem_is_no_hint() {
    let shop = Shop::unchanged().log("mail", 300, |_| format!("{ERROR}\n{OK}"));
    assert_eq!(hinted(&shop), ["mail"]);
    assert_eq!(hinted(&shop.breaks("web", OK, &format!("{ERROR}\n{FAILED}"))), [""; 0]);
}

#[test]
fn equal_pods_give_one_hint() {
    let mut shop = Shop::unchanged();
    let log: String = (1..=100)
        .rev()
        .map(|second| format!("{} {ERROR}\n", ago(second)))
        .collect();
    for name in ["scheduler-one", "scheduler-two"] {
        let (pod, container) = (
            ResourceRef::new("Pod", "shop", name),
            ContainerRef::new("shop", name, "app"),
        );
        let counts = &mut shop.0.log_counts;
        counts.add(
            &pod,
            &container,
            ago(100)..ago(0),
            &log,
            &Default::default(),
            str::to_owned,
        );
    }
    assert_eq!(hinted(&shop), ["scheduler-one"]);
}

#[test]
fn log_without_times_gives_a_hint() {
    let followed_by = |work| {
        let mut shop = Shop::unchanged();
        let lines = [ERROR; 8]
            .into_iter()
            .chain(std::iter::repeat_n("sent 3 letters", work));
        let container = ContainerRef::new("shop", "mail-2-a", "app");
        shop.0.logs.add(container, lines.map(str::to_owned), false);
        hinted(&shop)
    };
    assert_eq!(followed_by(1), ["mail"]);
    assert_eq!(followed_by(50), [""; 0]);
}

#[test]
fn hang_up_of_probe_is_no_hint() {
    let from = |peer: &str| {
        let mut objects = app("mail", "").objects();
        objects[0]["spec"]["template"]["spec"]["containers"][0]["readinessProbe"] = json!({"tcpSocket": {"port": 80}});
        let addresses = json!([{"type": "InternalIP", "address": "10.0.1.13"}]);
        objects.push(json!({"kind": "Node", "metadata": {"name": "one"}, "status": {"addresses": addresses}}));
        let objects: Vec<_> = objects.iter().map(Value::to_string).collect();
        let line = format!("ERROR Connection reset by peer (peer: {peer}:35880)\n{OK}");
        hinted(&Shop(crate::cluster(&objects.join("\n---\n"))).log("mail", 300, |_| line.clone()))
    };
    assert_eq!((from("10.0.1.13").len(), from("10.0.1.130").len()), (0, 1));
}
