//! The context in the commands that people copy.

use opsdeck_api::diagnosis::{CommandFacts, SuggestedFix};
use opsdeck_cluster::ClusterAccess;
use opsdeck_store::fixes::commands::{add_context, add_context_to_pipeline, add_context_to_text, split_advice};

fn eu() -> ClusterAccess {
    ClusterAccess {
        kubeconfig: None,
        context: Some("eu".into()),
        ..ClusterAccess::default()
    }
}

fn in_eu(command: &str, is_helm: bool, pipe: &str) -> String {
    let mut fix = SuggestedFix {
        text: String::new(),
        command: Some(command.into()),
        read_only: false,
        opens_editor: false,
        unverified: false,
    };
    let facts = CommandFacts {
        is_helm,
        pipe: pipe.into(),
        ..CommandFacts::default()
    };
    add_context(&eu(), &mut fix, facts);
    fix.command.unwrap_or_default()
}

#[test]
fn context_flag_fits_the_program() {
    for (command, is_helm, flag) in [
        ("helm -n shop uninstall web", true, "--kube-context"),
        ("flux -n helm reconcile helmrelease web --reset", false, "--context"),
        ("kubectl set env deployment/web 'A=b | c'", false, "--context"),
    ] {
        assert_eq!(in_eu(command, is_helm, ""), format!("{command} {flag} eu"));
    }
    let piped = in_eu("kubectl get apiservices | grep metrics", false, " | grep metrics");
    assert_eq!(piped, "kubectl get apiservices --context eu | grep metrics");
}

#[test]
fn commands_in_advice_get_the_context() {
    let mut creations = ["kubectl create role a", "kubectl create rolebinding a"].map(String::from);
    let mut text = format!("Allow it: {}", creations.join(" && "));
    assert_eq!(split_advice(&text, &[]), (text.as_str(), None));
    add_context_to_text(&eu(), &mut text, &mut creations);
    let commands = "kubectl create --context eu role a && kubectl create --context eu rolebinding a";
    assert_eq!(split_advice(&text, &creations), ("Allow it:", Some(commands)));
}

#[test]
fn each_kubectl_of_pipeline_gets_context() {
    for expected in [
        "kubectl --context eu exec pod/web -- df",
        "kubectl --context eu get secret/a | jq '{data}' | kubectl --context eu patch secret/b",
        r"printf %s 'it'\''s | kubectl text' | kubectl --context eu create -f -",
    ] {
        let mut command = expected.replace(" --context eu", "");
        add_context_to_pipeline(&eu(), &mut command);
        assert_eq!(command, expected);
    }
}
