//! Creates and revokes API keys in the file of a server process.

use opsdeck_api::approval::Voter;
use opsdeck_cluster::files::{self, Access};
use opsdeck_domain::{access::principal::Principal, approvals::approver};
use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
};
use serde_json::{Value, json};
use std::{
    fs,
    os::unix::fs::{PermissionsExt as _, symlink},
    process::Command,
    thread,
};
use tempfile::TempDir;

const KEYS: &str = "# The platform team.
- {key: root, role: admin, name: root, createdBy: a note}
- {key: old, role: admin, name: old, expiresAt: 2020-01-01T00:00:00Z}
- {key: twice, role: operator, name: shadowed}
- key: twice
  role: viewer
  name: wall/board
# The shop.
- {key: shop, role: admin, name: shop, namespaces: [shop, shop-*], expiresAt: 2099-01-01T00:00:00Z}
";

const TEAMS: &str = "
- {team: payments, role: operator, namespaces: [shop, shop-*]}
- {team: payments, role: commenter}
- {team: stock, role: operator, namespaces: [shop-stock]}
";

struct Site {
    server: ServerProcess,
    directory: TempDir,
}

impl Site {
    async fn start(keys: &str, mode: u32) -> Self {
        let directory = TempDir::new().unwrap();
        fs::write(directory.path().join("teams"), TEAMS).unwrap();
        let file = directory.path().join("keys");
        fs::write(&file, keys).unwrap();
        fs::set_permissions(file, fs::Permissions::from_mode(mode)).unwrap();
        let mut command = Command::new("sh");
        // The signal of a file that exceeds its limit would end the server.
        let start = r#"echo $$ > pid; trap '' XFSZ; exec "$0" "$@""#;
        command.args(["-c", start]).arg(crate::preview::binary());
        command.args("serve --source=embedded --data-dir=data --api-keys-file=keys".split(' '));
        command.arg("--oidc-groups-file=teams");
        let server = ServerProcess::start(command.current_dir(&directory)).await;
        server.wait_until_ready().await;
        Self { server, directory }
    }

    fn send(&self, key: &str, method: &str, path: &str, body: &str) -> TestResponse {
        client::send(
            self.server.address,
            method,
            &format!("/api/v1{path}"),
            &[("x-api-key", key)],
            body,
        )
        .unwrap()
    }

    fn create(&self, key: &str, body: &Value) -> TestResponse {
        self.send(key, "POST", "/keys?lang=pt-BR", &body.to_string())
    }

    fn revoke(&self, key: &str, name: &str) -> u16 {
        self.send(key, "DELETE", &format!("/keys/{name}"), "").status
    }

    fn accepts(&self, key: &str) -> bool {
        self.send(key, "GET", "/whoami", "").status == 200
    }

    /// Runs `opsdeck keys` as the admin, and returns its output if it succeeds.
    fn run(&self, arguments: &str) -> Option<String> {
        let mut command = Command::new(crate::preview::binary());
        command
            .env_clear()
            .env("OPSDECK_API_KEY", "root")
            .env("HOME", self.directory.path());
        command.env("OPSDECK_SERVER", format!("http://{}", self.server.address));
        let output = command.arg("keys").args(arguments.split(' ')).output().unwrap();
        (output.status.success()).then(|| String::from_utf8(output.stdout).unwrap().trim().to_owned())
    }

    fn grants(&self, key: &str) -> Value {
        self.send(key, "GET", "/whoami", "").body["spec"]["grants"].take()
    }

    fn limit_file_size(&self, bytes: &str) {
        let pid = fs::read_to_string(self.directory.path().join("pid")).unwrap();
        let arguments = ["--pid", pid.trim(), &format!("--fsize={bytes}:")];
        assert!(Command::new("prlimit").args(arguments).status().unwrap().success());
    }

    fn file(&self) -> String {
        fs::read_to_string(self.directory.path().join("keys")).unwrap()
    }
}

fn key_of(created: &TestResponse) -> &str {
    created.body["spec"]["key"].as_str().expect(&created.text)
}

#[tokio::test]
async fn key_works_from_creation_to_revocation() {
    let site = Site::start(KEYS, 0o600).await;
    let created = site.create(
        "root",
        &json!({"name": "Ana Lima", "role": "operator", "expiresIn": "90d"}),
    );
    let key = key_of(&created);
    assert!(site.accepts(key));
    let list = site.send("root", "GET", "/keys", "");
    assert_eq!(list.body["items"][4]["createdBy"], json!(["root"]));
    assert!(list.body["items"][4]["expiresAt"].is_string());
    let audit = site.send("root", "GET", "/audit", "").text;
    assert!(
        ![list.text, audit, site.file(), site.server.log()]
            .concat()
            .contains(key)
    );

    assert_eq!(site.revoke("root", "Ana%20Lima"), 200);
    assert!(!site.accepts(key));
    assert_eq!(site.file(), KEYS);
    for event in ["key_created", "key_revoked"] {
        let events = site.send("root", "GET", &format!("/audit?type={event}&actor=root"), "");
        assert_eq!(events.body["items"][0]["resourceName"], "Ana Lima");
    }
    assert_eq!(site.revoke("root", "wall%2Fboard"), 200);
    assert!(!site.accepts("twice") && site.file().contains("# The shop."));
}

#[tokio::test]
async fn invalid_entry_prevents_no_revocation() {
    for invalid in [
        "- {key: late, role: viewer, name: late, expiresAt: tomorrow}\n",
        "- {keyHash: 'sha256:abc', role: viewer}\n",
        "- {key: late, role: viewer, name: late, namespaces: shop}\n",
        "- {key: [\n",
    ] {
        let site = Site::start(&format!("{invalid}{KEYS}"), 0o600).await;
        assert!(site.accepts("shop"), "{invalid}");
        assert_eq!(site.revoke("root", "shop"), 200, "{invalid}");
        assert!(!site.accepts("shop") && site.accepts("twice"), "{invalid}");
        assert!(site.file().starts_with(invalid));
        if invalid.contains("late") {
            assert_eq!(site.send("late", "GET", "/incidents", "").status, 403);
            assert_eq!(site.revoke("root", "late"), 200);
            assert!(!site.file().contains("late"));
        }
    }
}

#[tokio::test]
async fn key_never_exceeds_its_creator() {
    let site = Site::start(KEYS, 0o600).await;
    let body = |namespaces| json!({"name": "eu", "role": "admin", "namespaces": namespaces});
    for wider in [json!(null), json!(["*"]), json!(["shop*"]), json!(["shop", "bank"])] {
        site.create("shop", &body(wider)).assert_error(403, "forbidden");
    }
    let child = site.create("shop", &body(json!(["shop-eu-*"])));
    let grandchild = json!({"name": "ci", "role": "viewer", "namespaces": ["shop-eu-1"]});
    let grandchild = site.create(key_of(&child), &grandchild).body["spec"].take();
    assert_eq!(grandchild["expiresAt"], "2099-01-01T00:00:00Z");
    assert_eq!(grandchild["createdBy"], json!(["eu", "shop"]));
    assert_eq!(site.revoke(key_of(&child), "shop"), 404);
}

#[tokio::test]
async fn terminal_creates_keys_with_several_grants() {
    let site = Site::start(KEYS, 0o600).await;
    let grants = json!([{"role": "operator", "namespaces": ["shop", "shop-*"]}, {"role": "commenter"}]);
    for rights in ["--team payments", "--grant operator:shop,shop-* --grant commenter"] {
        let key = site.run(&format!("create --name bo {rights}")).unwrap();
        assert_eq!(site.grants(&key), grants);
        let list = site.run("list").unwrap();
        assert!(
            list.contains("shop,shop-*") && list.ends_with("commenter  whole cluster"),
            "{list}"
        );
        // A part of the key is outside of this admin's namespaces.
        assert_eq!((site.revoke("shop", "bo"), site.revoke("root", "bo")), (404, 200));
    }
    for rights in [
        "--team billing",
        "--team payments --role admin",
        "--team payments --namespaces shop",
        "--grant viewer --namespaces shop",
        "--grant viewer:",
        "--grant viewer --grant alerts",
        "--expires-in 1d",
    ] {
        assert_eq!(site.run(&format!("create --name bo {rights}")), None, "{rights}");
    }
    assert_eq!(site.file(), KEYS);
}

#[tokio::test]
async fn no_grant_exceeds_the_creator() {
    let site = Site::start(KEYS, 0o600).await;
    let own = json!({"role": "operator", "namespaces": ["shop"]});
    for (second, status) in [
        (json!({"role": "commenter"}), 403),
        (json!({"role": "viewer", "namespaces": ["bank"]}), 403),
        (json!({"role": "viewer", "namespace": ["shop"]}), 400),
        (json!({"role": "commenter", "namespaces": ["shop-*"]}), 201),
    ] {
        let body = json!({"name": "bo", "grants": [own, second]});
        assert_eq!(site.create("shop", &body).status, status, "{body}");
    }
    let teams = site.send("shop", "GET", "/keys", "").body["teams"].take();
    assert_eq!(
        teams,
        json!([{"name": "stock", "grants": [{"role": "operator", "namespaces": ["shop-stock"]}]}])
    );
    let status = |team| site.create("shop", &json!({"name": "ci", "team": team})).status;
    assert_eq!(["payments", "stock"].map(status), [400, 201]);
}

#[tokio::test]
async fn revoked_key_leaves_no_grant_behind() {
    let entry = |name: &str, role: &str| {
        format!("- key: {name}\n  name: {name}\n  grants:\n    - {{role: {role}}}\n    - role: viewer\n")
    };
    let kept = KEYS.to_owned() + &entry("bo", "commenter");
    let site = Site::start(&(kept.clone() + &entry("eve", "admin")), 0o600).await;
    assert_eq!(site.revoke("root", "eve"), 200);
    assert_eq!(site.file(), kept);
}

#[tokio::test]
async fn invalid_key_is_not_stored() {
    let site = Site::start(KEYS, 0o600).await;
    for (member, value, status) in [
        ("name", json!(""), 400),
        ("name", json!("a\n  role: admin"), 400),
        ("name", json!("ROOT"), 409),
        ("role", json!("owner"), 400),
        ("namespace", json!("shop"), 400),
        ("namespaces", json!([]), 400),
        ("grants", json!([{"role": "admin"}]), 400),
        ("team", json!("stock"), 400),
        ("expiresAt", json!("2020-01-01T00:00:00Z"), 400),
        ("expiresIn", json!("soon"), 400),
    ] {
        let mut body = json!({"name": "ci", "role": "viewer"});
        body[member] = value;
        assert_eq!(site.create("root", &body).status, status, "{body}");
    }
    assert_eq!(site.file(), KEYS);
}

#[tokio::test]
async fn last_admin_survives_concurrent_revocations() {
    let as_json = r#"[{"key": "root", "role": "admin", "name": "root"}]"#;
    for keys in [KEYS, as_json, "  - key: root\n    role: admin\n    name: root"] {
        let site = Site::start(keys, 0o600).await;
        key_of(&site.create("root", &json!({"name": "guest", "role": "admin", "expiresIn": "1h"})));
        assert_eq!(site.revoke("root", "root"), 409);
        let second = site.create("root", &json!({"name": "second", "role": "admin"}));
        thread::scope(|scope| {
            scope.spawn(|| site.revoke("root", "root"));
            site.revoke(key_of(&second), "second");
        });
        assert_ne!(site.accepts("root"), site.accepts(key_of(&second)));
    }
}

#[tokio::test]
async fn read_only_list_gets_printed_change() {
    let site = Site::start(KEYS, 0o400).await;
    assert_eq!(
        site.send("root", "GET", "/keys", "").body["managedIn"],
        "--api-keys-file"
    );
    let created = site.create("root", &json!({"name": "ci", "role": "viewer"}));
    assert_eq!((created.status, site.revoke("root", "shop")), (202, 409));
    assert_eq!(site.file(), KEYS);
    let changed = KEYS.to_owned() + created.body["spec"]["entry"].as_str().unwrap();
    assert!(Site::start(&changed, 0o400).await.accepts(key_of(&created)));
}

#[test]
fn key_shares_seat_of_renamed_creator() {
    let linked = Principal {
        linked_id: Some("7f3a".into()),
        ..Principal::key("ci")
    };
    let vote = approver::in_seat_of("Ana", &approver::of_vote("ci", &linked).unwrap());
    assert!(approver::is_same_seat(&vote, "Ana Lima (api-key: person:7f3a)"));
    assert!(!approver::is_same_seat(&vote, "Rui (api-key: person:11)") && !approver::is_person(&vote));
    let forged = approver::of_vote("x (created-for: rui)", &Principal::key("ci")).unwrap();
    assert_eq!([Voter::of(&vote).name, Voter::of(&forged).name], ["ci"; 2]);
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs prlimit")]
async fn failed_write_leaves_list_intact() {
    let site = Site::start(KEYS, 0o640).await;
    // The limit lies within the name of the new entry.
    site.limit_file_size(&(KEYS.len() + 112).to_string());
    let created = site.create("root", &json!({"name": "newcomer", "role": "viewer"}));
    assert_eq!((created.status, site.file().as_str()), (503, KEYS));
    assert_eq!(fs::read_dir(&site.directory).unwrap().count(), 4);

    site.limit_file_size("unlimited");
    assert_eq!((site.revoke("root", "shop"), site.accepts("shop")), (200, false));
    let metadata = fs::metadata(site.directory.path().join("keys")).unwrap();
    assert_eq!(metadata.permissions().mode() & 0o777, 0o640);
}

#[test]
fn replaced_file_keeps_its_link() {
    let directory = TempDir::new().unwrap();
    let [target, link] = ["target", "link"].map(|name| directory.path().join(name));
    fs::write(&target, "old").unwrap();
    fs::set_permissions(&target, fs::Permissions::from_mode(0o644)).unwrap();
    symlink("target", &link).unwrap();
    for (access, text, mode) in [(Access::Unchanged, "first", 0o644), (Access::Private, "second", 0o600)] {
        files::replace(&link, text.as_bytes(), access).unwrap();
        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&target).unwrap(), text);
        assert_eq!(fs::metadata(&target).unwrap().permissions().mode() & 0o777, mode);
    }
}

#[tokio::test]
async fn greedy_admin_leaves_keys_for_others() {
    let keys = format!("{KEYS}- {{key: bank, role: admin, name: bank, namespaces: [bank]}}\n");
    let site = Site::start(&keys, 0o600).await;
    let body = |name: &str, role, namespaces: &[String]| json!({"name": name, "role": role, "namespaces": namespaces});
    let namespaces: Vec<_> = (0..200).map(|number| format!("shop-{number:058}")).collect();
    let helper = site.create("shop", &body("helper", "admin", &namespaces[..1]));
    let mut names = (0..200).map(|number| format!("key-{number}"));
    for count in [200, 20, 1] {
        let mut statuses =
            (names.by_ref()).map(|name| site.create("shop", &body(&name, "viewer", &namespaces[..count])).status);
        assert_eq!(statuses.find(|status| *status != 201), Some(409));
    }
    assert_eq!(
        site.create(key_of(&helper), &body("more-of-shop", "viewer", &namespaces[..1]))
            .status,
        409
    );
    let of_bank = body(
        "continuous integration of the bank",
        "operator",
        &vec!["bank".to_owned(); 20],
    );
    assert_eq!(site.create("bank", &of_bank).status, 201);
    assert!(
        site.send("root", "GET", "/warnings", "")
            .text
            .contains("API keys is nearly full")
    );
}

#[test]
fn write_removes_leftovers_of_its_file() {
    let directory = TempDir::new().unwrap();
    let path = |name: &str| directory.path().join(name);
    let old = [
        "keys.0123456789abcdef.new",
        "keys.mine.new",
        "other.0123456789abcdef.new",
    ];
    for name in old {
        let file = fs::File::create(path(name)).unwrap();
        file.set_modified(std::time::UNIX_EPOCH).unwrap();
    }
    let in_progress = path("keys.fedcba9876543210.new");
    fs::write(&in_progress, "").unwrap();
    files::replace(&path("keys"), b"[]", Access::Private).unwrap();
    assert_eq!(old.map(|name| path(name).exists()), [false, true, true]);
    assert!(in_progress.exists());
}
