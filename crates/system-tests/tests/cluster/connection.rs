//! `opsdeck diagnose` connects wherever kubectl connects.

use crate::{
    shared::scenarios,
    testbed::{ADMIN, TestCluster, wait_until},
    watches::access,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{Request, Response, header::AUTHORIZATION};
use http_body_util::BodyExt as _;
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::{ObjectWatches, ReadMode};
use rustls::{
    ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
};
use serde_json::{Value, json};
use std::{
    convert::Infallible,
    fs, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};
use tempfile::TempDir;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, copy_bidirectional},
    net::{TcpListener, TcpStream},
    process::Command,
};
use tokio_rustls::TlsAcceptor;

/// Only the proxy of these tests knows this server.
const HIDDEN_SERVER: &str = "api.cluster.invalid:6443";

scenarios! {
    #[ignore = "needs kube-apiserver"]
    TestCluster = TestCluster::start(), Setup::new;
    proxies_are_used_as_by_kubectl,
    version_1_certificate_signs_in,
    missing_kubeconfig_files_are_skipped,
    plugin_runs_again_only_when_needed,
    oidc_token_is_refreshed_and_stored,
}

/// A cluster, and a directory for kubeconfigs and plugins.
struct Setup<'a> {
    cluster: &'a TestCluster,
    directory: TempDir,
}

impl<'a> Setup<'a> {
    async fn new(cluster: &'a TestCluster, _name: &str) -> Self {
        Self {
            cluster,
            directory: TempDir::new().unwrap(),
        }
    }

    fn file(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Writes a kubeconfig. `settings` add to those of the cluster, or replace them.
    fn kubeconfig(&self, user: Value, settings: Value) -> PathBuf {
        let mut cluster = json!({
            "server": format!("https://127.0.0.1:{}", self.cluster.ports.api),
            "certificate-authority": self.cluster.certificate(), "tls-server-name": "127.0.0.1",
        });
        for (name, value) in settings.as_object().unwrap() {
            cluster[name] = value.clone();
        }
        let kubeconfig = json!({
            "current-context": "test",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "user", "user": user}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "user"}}],
        });
        fs::write(self.file("kubeconfig"), kubeconfig.to_string()).unwrap();
        self.file("kubeconfig")
    }

    /// Writes a kubeconfig with a plugin that prints one of `statuses` per run.
    fn kubeconfig_with_plugin(&self, statuses: &[Value]) -> PathBuf {
        let lines = statuses.iter().map(|status| json!({ "status": status }).to_string());
        fs::write(self.file("outputs"), lines.collect::<Vec<_>>().join("\n")).unwrap();
        fs::write(self.file("runs"), "").unwrap();
        let script = r#"cd "$DIRECTORY" && echo >> runs && sed -n "$(($(wc -l < runs)))p" outputs"#;
        let plugin = json!({
            "apiVersion": "client.authentication.k8s.io/v1", "command": "sh", "args": ["-c", script],
            "env": [{"name": "DIRECTORY", "value": self.directory.path()}],
        });
        self.kubeconfig(json!({ "exec": plugin }), json!({}))
    }

    fn plugin_runs(&self) -> usize {
        fs::read_to_string(self.file("runs")).unwrap().len()
    }
}

/// Runs `opsdeck diagnose` with only these variables. Returns its message if it fails.
async fn diagnose(kubeconfig: &Path, variables: &[(&str, &str)]) -> Result<(), String> {
    let mut command = Command::new(crate::OPSDECK);
    command.arg("diagnose").env_clear().env("PATH", "/usr/bin:/bin");
    command.env("KUBECONFIG", kubeconfig).envs(variables.iter().copied());
    let output = command.output().await.unwrap();
    match output.status.code() {
        Some(0) => Ok(()),
        _ => Err(String::from_utf8([output.stdout, output.stderr].concat()).unwrap()),
    }
}

/// Starts a proxy for HTTP and SOCKS5 that forwards requests for `HIDDEN_SERVER` to a local port.
async fn start_proxy(api_port: u16) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(async move {
                let mut client = BufReader::new(client);
                let is_accepted = match client.fill_buf().await? {
                    [5, ..] => accept_socks(&mut client).await?,
                    _ => accept_connect(&mut client).await?,
                };
                if is_accepted {
                    let mut server = TcpStream::connect(("127.0.0.1", api_port)).await?;
                    copy_bidirectional(&mut client, &mut server).await?;
                }
                io::Result::Ok(())
            });
        }
    });
    address
}

/// Returns a TLS server with the certificate of the API server, which clients trust.
pub(crate) fn tls_acceptor(cluster: &TestCluster) -> TlsAcceptor {
    let certificate = CertificateDer::from_pem_file(cluster.certificate()).unwrap();
    let key = PrivateKeyDer::from_pem_file(cluster.certificate().with_extension("key")).unwrap();
    let tls = ServerConfig::builder_with_provider(opsdeck_outgoing::tls_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth();
    TlsAcceptor::from(Arc::new(tls.with_single_cert(vec![certificate], key).unwrap()))
}

/// Starts a server that accepts TLS for a proxy, and returns its address.
async fn add_tls(cluster: &TestCluster, proxy: String) -> String {
    let acceptor = tls_acceptor(cluster);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let (client, proxy) = (acceptor.accept(client), TcpStream::connect(proxy.clone()));
            tokio::spawn(async move { copy_bidirectional(&mut client.await?, &mut proxy.await?).await });
        }
    });
    address
}

/// Accepts the user `mira` with the password `p@ss`.
async fn accept_connect(client: &mut BufReader<TcpStream>) -> io::Result<bool> {
    let mut head = String::new();
    while client.read_line(&mut head).await? > "\r\n".len() {}
    let is_accepted =
        head.starts_with(&format!("CONNECT {HIDDEN_SERVER} ")) && head.contains(&BASE64_STANDARD.encode("mira:p@ss"));
    let status = if is_accepted { "200 OK" } else { "407 Unauthorized" };
    client
        .write_all(format!("HTTP/1.1 {status}\r\n\r\n").as_bytes())
        .await?;
    Ok(is_accepted)
}

/// See RFC 1928.
async fn accept_socks(client: &mut BufReader<TcpStream>) -> io::Result<bool> {
    client.read_exact(&mut [0; 3]).await?;
    client.write_all(&[5, 0]).await?;
    client.read_exact(&mut [0; 4]).await?;
    let mut host = vec![0; client.read_u8().await?.into()];
    client.read_exact(&mut host).await?;
    let target = format!("{}:{}", String::from_utf8_lossy(&host), client.read_u16().await?);
    client.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await?;
    Ok(target == HIDDEN_SERVER)
}

async fn proxies_are_used_as_by_kubectl(setup: &Setup<'_>) {
    let proxy = start_proxy(setup.cluster.ports.api).await;
    let http = format!("http://mira:p%40ss@{proxy}");
    let server = format!("https://{HIDDEN_SERVER}");
    let kubeconfig = |settings| setup.kubeconfig(json!({ "token": ADMIN }), settings);

    let hidden = kubeconfig(json!({ "server": server }));
    let exempts_proxy = [("HTTPS_PROXY", &*http), ("NO_PROXY", "127.0.0.1,localhost,")];
    diagnose(&hidden, &exempts_proxy).await.unwrap();
    let wrong_password = format!("http://mira:guess@{proxy}");
    let error = diagnose(&hidden, &[("https_proxy", &wrong_password)])
        .await
        .unwrap_err();
    assert!(error.contains(&format!("through the proxy {proxy}: ")), "{error}");
    assert!(error.contains("Check the proxy") && !error.contains("guess"), "{error}");

    let https = format!("https://mira:p%40ss@{}", add_tls(setup.cluster, proxy.clone()).await);
    for url in [&http, &https, &format!("socks5://{proxy}")] {
        let kubeconfig = kubeconfig(json!({"server": server, "proxy-url": url}));
        diagnose(&kubeconfig, &[("NO_PROXY", "*")]).await.unwrap();
    }
    let unsupported = kubeconfig(json!({"proxy-url": format!("ftp://{proxy}")}));
    let error = diagnose(&unsupported, &[]).await.unwrap_err();
    assert!(error.contains("invalid proxy"), "{error}");
    // The proxy would refuse this server.
    diagnose(&kubeconfig(json!({})), &[("HTTPS_PROXY", &http)])
        .await
        .unwrap();
}

async fn version_1_certificate_signs_in(setup: &Setup<'_>) {
    let (certificate, key) = setup.cluster.admin_certificate();
    let data = |file| BASE64_STANDARD.encode(fs::read(file).unwrap());
    for user in [
        json!({"client-certificate": certificate, "client-key": key}),
        json!({"client-certificate-data": data(&certificate), "client-key-data": data(&key)}),
    ] {
        diagnose(&setup.kubeconfig(user, json!({})), &[]).await.unwrap();
    }
    let other_key = json!({"client-certificate": setup.cluster.certificate(), "client-key": key});
    let error = diagnose(&setup.kubeconfig(other_key, json!({})), &[])
        .await
        .unwrap_err();
    assert!(error.contains("invalid client certificate or key"), "{error}");
}

async fn missing_kubeconfig_files_are_skipped(setup: &Setup<'_>) {
    fs::write(setup.file("empty"), "current-context: \"\"\nclusters: null\n").unwrap();
    let files = [
        setup.file("missing"),
        setup.file("empty"),
        setup.cluster.kubeconfig(ADMIN),
    ];
    diagnose(std::env::join_paths(&files).unwrap().as_ref(), &[])
        .await
        .unwrap();
    let error = diagnose(&files[0], &[]).await.unwrap_err();
    assert!(error.contains("there is no kubeconfig at"), "{error}");
}

async fn plugin_runs_again_only_when_needed(setup: &Setup<'_>) {
    let (certificate, key) = setup.cluster.admin_certificate();
    let [certificate, key] = [certificate, key].map(|file| fs::read_to_string(file).unwrap());
    let certificate = json!({"clientCertificateData": certificate, "clientKeyData": key});
    let [valid, revoked] = [ADMIN, "revoked"].map(|token| json!({ "token": token }));
    for statuses in [
        vec![valid.clone()],
        vec![revoked.clone(), valid.clone()],
        vec![revoked.clone(), certificate],
    ] {
        diagnose(&setup.kubeconfig_with_plugin(&statuses), &[]).await.unwrap();
        assert_eq!(setup.plugin_runs(), statuses.len());
    }
    let always_revoked = setup.kubeconfig_with_plugin(&vec![revoked; 50]);
    let error = diagnose(&always_revoked, &[]).await.unwrap_err();
    assert!(error.contains("Sign in to the cluster again"), "{error}");
    assert!(setup.plugin_runs() < 5, "not once for each request");
    let error = diagnose(&setup.kubeconfig_with_plugin(&[]), &[]).await.unwrap_err();
    assert!(error.contains("the command sh of the kubeconfig failed"), "{error}");

    let expiring = json!({"token": ADMIN, "expirationTimestamp": Timestamp::now() + SignedDuration::from_secs(20)});
    let access = access(setup.kubeconfig_with_plugin(&[expiring, valid]));
    let watches = ObjectWatches::read(&access, &[], ReadMode::Once).await.unwrap();
    wait_until("the token is renewed", async || {
        watches.probe().await.is_ok() && setup.plugin_runs() == 2
    })
    .await;
}

/// Starts an OIDC issuer with the certificate of the cluster. Returns its URL, and the forms of the
/// requests for tokens.
async fn start_issuer(cluster: &TestCluster) -> (String, Arc<Mutex<Vec<String>>>) {
    let acceptor = tls_acceptor(cluster);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}", listener.local_addr().unwrap());
    let forms = Arc::<Mutex<Vec<String>>>::default();
    let result = (url.clone(), forms.clone());
    tokio::spawn(async move {
        let respond = async |request: Request<Incoming>| {
            let body = if request.uri() == "/.well-known/openid-configuration" {
                json!({"token_endpoint": format!("{url}/token")})
            } else {
                let basic = format!("Basic {}", BASE64_STANDARD.encode("kubectl:secret"));
                assert_eq!(request.headers()[AUTHORIZATION], basic);
                let form = request.into_body().collect().await.unwrap().to_bytes();
                forms.lock().unwrap().push(String::from_utf8(form.into()).unwrap());
                json!({"id_token": ADMIN, "refresh_token": "second"})
            };
            Ok::<_, Infallible>(Response::new(body.to_string()))
        };
        while let Ok((connection, _)) = listener.accept().await {
            let connection = TokioIo::new(acceptor.accept(connection).await.unwrap());
            let service = service_fn(&respond);
            let _ = http1::Builder::new()
                .keep_alive(false)
                .serve_connection(connection, service)
                .await;
        }
    });
    result
}

async fn oidc_token_is_refreshed_and_stored(setup: &Setup<'_>) {
    let (issuer, forms) = start_issuer(setup.cluster).await;
    let mut settings = json!({
        "idp-issuer-url": issuer, "idp-certificate-authority": setup.cluster.certificate(),
        "client-id": "kubectl", "client-secret": "secret", "id-token": "expired", "refresh-token": "first",
    });
    let user = |settings: &Value| json!({"auth-provider": {"name": "oidc", "config": settings}});
    let kubeconfig = setup.kubeconfig(user(&settings), json!({"unknown-setting": "on"}));
    let read = || serde_saphyr::from_str::<Value>(&fs::read_to_string(&kubeconfig).unwrap()).unwrap();
    let mut expected = read();
    for _ in 0..2 {
        diagnose(&kubeconfig, &[]).await.unwrap();
    }
    assert_eq!(*forms.lock().unwrap(), ["grant_type=refresh_token&refresh_token=first"]);
    settings["id-token"] = ADMIN.into();
    settings["refresh-token"] = "second".into();
    expected["users"][0]["user"] = user(&settings);
    assert_eq!(read(), expected);
}
