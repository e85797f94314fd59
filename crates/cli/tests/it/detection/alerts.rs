//! The diagnosis and the incidents that others have opened.

use super::{Test, missing_image};
use opsdeck_domain::incidents::record::origin::{ALERT_CAUSE, SLO_CAUSE};
use opsdeck_domain::storage::stored::keys::ALERTS;
use opsdeck_resources::{IssueState, Typed as _, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::incident;
use serde_json::json;

impl Test {
    /// Stores an open incident of the Deployment `checkout`, with one alert.
    async fn open(&self, cause: &str, is_firing: bool) {
        let issue = self.incidents().pop();
        let mut issue = issue.map_or_else(|| json!(*incident().state(IssueState::Detected)), |issue| json!(issue));
        let alerts = json!({"lastEnd": self.now, "firing": if is_firing { "0123456789a" } else { "" }});
        issue["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "opsdeck", CAUSE_LABEL: cause});
        issue["metadata"]["annotations"][ALERTS] = alerts.to_string().into();
        issue["spec"]["source"] = "prometheus".into();
        self.store.load(vec![issue]).await.unwrap();
    }
}

#[tokio::test]
async fn missing_finding_resolves_no_other_incident() {
    for cause in [ALERT_CAUSE, SLO_CAUSE] {
        let mut test = Test::new();
        test.open(cause, false).await;
        test.after(0, &[]).await;
        test.after(60, &[]).await;
        assert_eq!(test.states(), [IssueState::Detected], "{cause}");
    }
}

#[tokio::test]
async fn continued_incident_ends_with_both_problems() {
    let mut test = Test::new();
    test.open(ALERT_CAUSE, true).await;
    test.after(1, &missing_image("checkout", test.now)).await;
    let incidents = test.incidents();
    let causes: Vec<_> = incidents.iter().map(|issue| issue.label(CAUSE_LABEL)).collect();
    assert_eq!(causes, [Some("ImageNotFound")]);

    test.after(1, &[]).await;
    test.after(10, &[]).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    test.open("ImageNotFound", false).await;
    test.after(0, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}
