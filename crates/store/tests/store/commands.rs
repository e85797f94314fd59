//! The context in the commands that people copy.

use opsdeck_cluster::ClusterAccess;
use opsdeck_store::fixes::commands::{add_context, add_context_to_pipeline, split_advice};

fn in_eu(text: &str, command: &str, is_read_only: bool) -> (String, String) {
    let access = ClusterAccess {
        kubeconfig: None,
        context: Some("eu".into()),
    };
    let (mut text, mut command) = (text.to_owned(), command.to_owned());
    add_context(&access, &mut text, Some(&mut command), is_read_only);
    (text, command)
}

#[test]
fn context_flag_fits_the_program() {
    for (command, flag) in [
        ("helm -n shop uninstall web", "--kube-context"),
        ("HELM_DRIVER=configmap helm -n shop rollback web 2", "--kube-context"),
        ("flux -n helm reconcile helmrelease web --reset", "--context"),
        ("kubectl set env deployment/web 'A=b | c'", "--context"),
    ] {
        assert_eq!(in_eu("", command, false).1, format!("{command} {flag} eu"));
    }
    let (_, piped) = in_eu("", "kubectl get apiservices | grep metrics", true);
    assert_eq!(piped, "kubectl get apiservices --context eu | grep metrics");
}

#[test]
fn commands_in_advice_get_the_context() {
    let (text, _) = in_eu(
        "Allow it: kubectl create role a && kubectl create rolebinding a",
        "",
        true,
    );
    let commands = "kubectl create --context eu role a && kubectl create --context eu rolebinding a";
    assert_eq!(split_advice(&text), ("Allow it:", Some(commands)));
}

#[test]
fn each_kubectl_of_pipeline_gets_context() {
    let access = ClusterAccess {
        kubeconfig: None,
        context: Some("eu".into()),
    };
    for expected in [
        "kubectl --context eu exec pod/web -- df",
        "kubectl --context eu get secret/a | jq '{data}' | kubectl --context eu patch secret/b",
        r"printf %s 'it'\''s | kubectl text' | kubectl --context eu create -f -",
    ] {
        let mut command = expected.replace(" --context eu", "");
        add_context_to_pipeline(&access, &mut command);
        assert_eq!(command, expected);
    }
}
