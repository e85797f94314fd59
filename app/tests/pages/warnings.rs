//! The overview shows the problems of the installation.

use super::*;

#[tokio::test]
async fn invalid_keys_name_the_pod() {
    let warning = json!({"type": "access", "message": "The list of <keys> is invalid.", "pod": "opsdeck-7d9f"});
    let api = MockApi::signed_in().with("/warnings", &List::whole("WarningList", vec![warning]));
    let page = api.render("/").await;
    page.assert_contains("opsdeck-7d9f: The list of &lt;keys&gt; is invalid.");
    page.assert_contains("/settings#access");
}
