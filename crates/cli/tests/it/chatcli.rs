//! The gRPC client against the stand-in for the ChatCLI server.

use k8s_openapi::{ByteString, api::core::v1::Secret};
use opsdeck_chatcli::{
    Bearer, Connection, Error, Identity, Target, analyze_issue, messages::AnalyzeIssueRequest, probe,
};
use opsdeck_chatcli_stand_in::{Config, Jwt, StandIn, Tls};
use opsdeck_cluster::chatcli::{TargetError, target};
use opsdeck_testkit::authority::{Authority, Issued, self_signed};
use serde_json::json;
use std::time::Duration;
use tokio::{net::TcpSocket, time};

const NAME: &str = "main.ai.svc.cluster.local";
const TOKEN: &str = "s3cret-token";

/// A server and a target that fit together, until a test changes one of them.
struct Pair {
    authority: Authority,
    config: Config,
    target: Target,
}

impl Pair {
    fn new() -> Self {
        let authority = Authority::new("ca");
        let mut pair = Self {
            config: Config {
                token: Some(TOKEN.into()),
                ..Config::default()
            },
            target: Target {
                address: String::new(),
                server_name: NAME.into(),
                ca: Some(authority.pem().into()),
                bearer: Some(Bearer::Token(TOKEN.into())),
                identity: None,
            },
            authority,
        };
        pair.serve(pair.authority.issue(&[NAME]));
        pair
    }

    fn tls(&mut self) -> &mut Tls {
        self.config.tls.get_or_insert_default()
    }

    fn serve(&mut self, issued: Issued) {
        self.tls().certificate = issued.certificate;
        self.tls().key = issued.key;
    }

    fn serve_self_signed(&mut self, name: &str, year: i32) {
        let issued = self_signed(&[name], year);
        self.target.ca = Some(issued.certificate.clone().into());
        self.serve(issued);
    }

    fn use_jwt(&mut self, secret: &str, audience: &str) {
        self.config.token = None;
        self.config.jwt = Some(Jwt {
            secret: "shared".into(),
            issuer: Some("us".into()),
            audience: Some("chatcli".into()),
        });
        self.target.bearer = Some(Bearer::Jwt {
            secret: secret.into(),
            issuer: Some("us".into()),
            audience: Some(audience.into()),
        });
    }

    fn use_client_certificate(&mut self, issued: Option<Issued>) {
        (self.config.token, self.target.bearer) = (None, None);
        self.tls().client_ca = Some(self.authority.pem());
        self.target.identity = issued.map(|issued| Identity {
            certificate: issued.certificate.into(),
            key: issued.key.into(),
        });
    }

    async fn start(mut self) -> (StandIn, Target) {
        let server = StandIn::start(self.config).await.unwrap();
        self.target.address = server.address().to_string();
        (server, self.target)
    }
}

type Change = fn(&mut Pair);

async fn probe_after(change: Change) -> Result<String, Error> {
    let mut pair = Pair::new();
    change(&mut pair);
    let (_server, target) = pair.start().await;
    let info = probe(&target).await?;
    Ok(format!("{} {} {}", info.version, info.provider, info.model))
}

#[tokio::test]
async fn probe_succeeds_with_each_credential() {
    let changes: [Change; 5] = [
        |_| {},
        |pair| pair.target.bearer = Some(Bearer::Token(format!("{TOKEN}\n").into())),
        |pair| pair.use_jwt("shared", "chatcli"),
        |pair| pair.use_client_certificate(Some(pair.authority.issue(&["opsdeck"]))),
        |pair| pair.serve_self_signed(NAME, 2100),
    ];
    for (position, change) in changes.into_iter().enumerate() {
        let expected = Ok("stand-in OPENAI test-model".to_owned());
        assert_eq!(probe_after(change).await, expected, "case {position}");
    }
}

/// The stand-in cannot verify X.509 v1, so it asks only for the token.
#[tokio::test]
async fn version_1_client_certificate_is_loaded() {
    let probed = probe_after(|pair| {
        let key = rcgen::KeyPair::generate().unwrap();
        pair.target.identity = Some(Identity {
            certificate: opsdeck_testkit::certificate::version_1_admin(&key).into(),
            key: key.serialize_pem().into(),
        });
    });
    assert_eq!(probed.await.unwrap(), "stand-in OPENAI test-model");
}

#[tokio::test]
async fn jwt_and_certificate_come_from_secrets() {
    let mut pair = Pair::new();
    pair.use_jwt("shared", "chatcli");
    pair.tls().client_ca = Some(pair.authority.pem());
    let (ca, client) = (pair.authority.pem(), pair.authority.issue(&["opsdeck"]));
    let (_server, Target { address, .. }) = pair.start().await;
    let instance = serde_json::from_value(json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Instance",
        "metadata": {"name": "main", "namespace": "ai"},
        "spec": {"server": {
            "tls": {"enabled": true, "secretName": "tls"},
            "security": {
                "jwtSecretRef": {"name": "jwt"}, "jwtIssuer": "us", "jwtAudience": "chatcli",
                "operatorClientCertSecretName": "client",
            },
        }},
    }))
    .unwrap();
    let secret = |name: &str, entries: &[(&str, &str)]| {
        let entry = |&(key, value): &(&str, &str)| (key.to_owned(), ByteString(value.into()));
        let mut secret = Secret::default();
        (secret.metadata.name, secret.data) = (Some(name.into()), Some(entries.iter().map(entry).collect()));
        secret
    };
    let (tls, jwt) = (
        secret("tls", &[("ca.crt", &ca)]),
        secret("jwt", &[("secret", "shared")]),
    );
    let identity = secret("client", &[("tls.crt", &client.certificate), ("tls.key", &client.key)]);
    let target = |secrets: &[&Secret]| target(&instance, secrets, Some(&address));

    let info = probe(&target(&[&tls, &jwt, &identity]).unwrap()).await.unwrap();
    assert_eq!(info.version, "stand-in");
    assert_eq!(target(&[&tls, &jwt]), Err(TargetError::NoSecret("client".into())));
    let empty = target(&[&tls, &secret("jwt", &[("secret", "")]), &identity]).unwrap_err();
    assert_eq!(empty.to_string(), "The Secret jwt has no key secret. Add it.");
}

#[tokio::test]
async fn failed_probe_names_its_cause() {
    let expired = Error::Expired("2020-01-01T00:00:00Z".parse().unwrap());
    let wrong_name = |names: &str| Error::WrongName {
        expected: NAME.into(),
        names: names.into(),
    };
    let cases: Vec<(Change, Error)> = vec![
        (
            |pair| pair.serve(pair.authority.issue(&["main", "10.0.0.1"])),
            wrong_name("main, 10.0.0.1"),
        ),
        (
            |pair| pair.serve(pair.authority.issue_until(&[NAME], 2020)),
            expired.clone(),
        ),
        (
            |pair| pair.serve(Authority::new("other").issue(&[NAME])),
            Error::UnknownAuthority,
        ),
        (
            |pair| pair.serve(Authority::new("ca").issue(&[NAME])),
            Error::UnknownAuthority,
        ),
        (|pair| pair.serve(self_signed(&[NAME], 2100)), Error::UnknownAuthority),
        (|pair| pair.serve_self_signed("other", 2100), wrong_name("other")),
        (|pair| pair.serve_self_signed(NAME, 2020), expired),
        (|pair| pair.tls().only_tls12 = true, Error::OldTls),
        (|pair| pair.config.tls = None, Error::NoTls),
        (
            |pair| pair.use_client_certificate(None),
            Error::ClientCertificateRequired,
        ),
        (
            |pair| pair.use_client_certificate(Some(Authority::new("other").issue(&["opsdeck"]))),
            Error::ClientCertificateRefused,
        ),
        (
            |pair| pair.config.token = Some("rotated".into()),
            Error::CredentialRefused,
        ),
        (|pair| pair.target.bearer = None, Error::CredentialRefused),
        (|pair| pair.use_jwt("guessed", "chatcli"), Error::CredentialRefused),
        (|pair| pair.use_jwt("shared", "other"), Error::CredentialRefused),
        (
            |pair| pair.use_jwt("-----BEGIN PUBLIC KEY-----", "chatcli"),
            Error::InvalidJwtSecret,
        ),
        (
            |pair| pair.target.bearer = Some(Bearer::Token("a\nb".into())),
            Error::InvalidToken,
        ),
        (|pair| pair.config.is_serving = false, Error::NotServing),
        (
            |pair| pair.target.ca = Some("no PEM".into()),
            Error::InvalidPem("ca.crt of the TLS Secret"),
        ),
    ];
    for (position, (change, expected)) in cases.into_iter().enumerate() {
        assert_eq!(probe_after(change).await, Err(expected), "case {position}");
    }
}

#[tokio::test]
async fn unreachable_server_names_its_cause() {
    let mut target = Pair::new().target;
    // The lookup fails without a query, because the port is missing.
    target.address = NAME.into();
    assert_eq!(probe(&target).await, Err(Error::Dns(NAME.into())));

    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    target.address = socket.local_addr().unwrap().to_string();
    assert_eq!(
        probe(&target).await,
        Err(Error::ConnectionRefused(target.address.clone()))
    );

    let _silent = socket.listen(1).unwrap();
    time::pause();
    assert_eq!(probe(&target).await, Err(Error::Timeout(Duration::from_secs(5))));
}

#[tokio::test]
async fn silent_stream_times_out() {
    let mut pair = Pair::new();
    pair.config.alerts = json!([{"type": "OOMKilled", "message": format!("sent {TOKEN}"), "timestamp_unix": 7}]);
    pair.config.heartbeat = Duration::from_hours(1);
    let (_server, target) = pair.start().await;
    let connection = Connection::open(&target).await.unwrap();
    let mut stream = connection.stream_alerts().await.unwrap();
    let alert = stream.receive().await.unwrap().unwrap();
    assert_eq!(
        (&*alert.name, &*alert.message, alert.timestamp_unix),
        ("OOMKilled", "sent ***", 7)
    );
    assert_eq!(connection.get_alerts().await.unwrap(), [alert]);

    time::pause();
    // The paused clock can also skip past the answer to a ping.
    let error = stream.receive().await.unwrap_err();
    assert!(
        [Error::Timeout(Duration::from_secs(60)), Error::Disconnected].contains(&error),
        "{error:?}"
    );
}

#[tokio::test]
async fn aborted_stream_is_an_end() {
    let mut pair = Pair::new();
    pair.config.alerts = json!([{"type": "OOMKilled"}]);
    let (server, target) = pair.start().await;
    let connection = Connection::open(&target).await.unwrap();
    let mut stream = connection.stream_alerts().await.unwrap();
    assert!(stream.receive().await.unwrap().is_some());

    // The runtime has one thread, so the server sends nothing before its buffer overflows.
    server.set_alerts((0..300).map(|time| json!({ "timestamp_unix": time })).collect());
    assert_eq!(stream.receive().await, Err(Error::StreamEnded));
}

#[tokio::test]
async fn analysis_is_bounded_and_redacted() {
    let mut pair = Pair::new();
    pair.config.analysis = json!({
        "analysis": format!("Use {TOKEN}."), "usage": {"prompt": 10, "completion": 5},
        "suggested_actions": [{"action": "ScaleDeployment", "params": {"replicas": "3"}}],
    });
    let (server, target) = pair.start().await;
    let request = |description: String| AnalyzeIssueRequest {
        description,
        kubernetes_context: "logs".into(),
        previous_failure_context: "tried".into(),
        ..AnalyzeIssueRequest::default()
    };
    let answer = analyze_issue(&target, request("crashes".into())).await.unwrap();
    assert_eq!((&*answer.analysis, &*answer.model), ("Use ***.", "test-model"));
    assert_eq!(answer.suggested_actions[0].params["replicas"], "3");
    assert_eq!(
        answer.usage.map(|usage| (usage.prompt, usage.completion)),
        Some((10, 5))
    );
    let sent = &server.analysis_requests()[0];
    assert_eq!(
        [
            &sent.description,
            &sent.kubernetes_context,
            &sent.previous_failure_context
        ],
        ["crashes", "logs", "tried"]
    );
    let refused = analyze_issue(&target, request("x".repeat(60_000))).await.unwrap_err();
    assert!(refused.to_string().contains("description is too long"), "{refused}");

    let mut pair = Pair::new();
    pair.config.analysis = json!({"analysis": "x".repeat(2 << 20)});
    let (_server, target) = pair.start().await;
    let too_large = analyze_issue(&target, request(String::new())).await.err().unwrap();
    assert!(too_large.to_string().contains("too large"), "{too_large}");
}
