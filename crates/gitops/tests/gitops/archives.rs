//! The archive and the single files that a coding agent's run reads.

use crate::{
    forges::assert_error,
    registration::registration,
    stand_in::{self, Forge, Reply, TOKEN, reply},
};
use axum::{
    Router,
    extract::Request,
    response::{IntoResponse as _, Redirect},
    routing::get,
};
use opsdeck_gitops::{
    Error,
    edit::{Files, MAX_FILE_BYTES},
    forge::{Kind, Login, Original, Repository},
};
use opsdeck_outgoing::Client;
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

async fn connect(url: &str) -> Repository {
    let (client, spec) = (Client::new(Vec::new(), |_| Ok(None)).unwrap(), json!({"url": url}));
    let repository = Repository::connect(client, registration(spec).unwrap(), Login::Token(TOKEN.into()));
    repository.await.unwrap()
}

async fn start(kind: Kind, files: Files) -> (Repository, Arc<Mutex<Forge>>) {
    let (url, forge) = stand_in::start(kind, files).await;
    (connect(&url).await, forge)
}

async fn serve(router: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let origin = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(axum::serve(listener, router).into_future());
    origin
}

/// Responds with the target and the headers that matter.
async fn echo(request: Request) -> String {
    let [token, accept] = ["authorization", "accept"].map(|name| request.headers().contains_key(name));
    json!({"target": request.uri().to_string(), "token": token, "accept": accept}).to_string()
}

async fn download(repository: &Repository) -> Result<Value, Error> {
    let bytes = repository.archive("4e1d").await?.all().await.unwrap();
    Ok(serde_json::from_slice(&bytes).unwrap())
}

fn redirect(forge: &Mutex<Forge>, location: &str) {
    let headers = vec![("location", location.to_owned())];
    forge.lock().unwrap().failure = Some((
        "GET /tarball/4e1d",
        Reply {
            headers,
            ..reply(302, Value::Null)
        },
    ));
}

#[tokio::test]
async fn each_forge_gets_its_request() {
    for (base, path) in [
        ("/api/v3/repos/acme/deploy", "/tarball/4e1d"),
        (
            "/api/v4/projects/acme%2Fdeploy",
            "/repository/archive.tar.gz?sha=4e1d&include_lfs_blobs=false",
        ),
        ("/api/v1/repos/acme/deploy", "/archive/4e1d.tar.gz"),
    ] {
        let router = Router::new()
            .route(
                base,
                get(async || json!({"id": 7, "default_branch": "main"}).to_string()),
            )
            .route(&format!("{base}/{{*rest}}"), get(echo));
        let repository = connect(&format!("{}/acme/deploy", serve(router).await)).await;
        let expected = json!({"target": format!("{base}{path}"), "token": true, "accept": false});
        assert_eq!(download(&repository).await.unwrap(), expected);
    }
}

#[tokio::test]
async fn one_redirect_is_followed_without_token() {
    let again = get(async || Redirect::temporary("/signed").into_response());
    let storage = serve(Router::new().route("/signed", get(echo)).route("/again", again)).await;
    let (repository, forge) = start(Kind::GitHub, Files::new()).await;
    redirect(&forge, &format!("{storage}/signed?key=signature"));
    let expected = json!({"target": "/signed?key=signature", "token": false, "accept": false});
    assert_eq!(download(&repository).await.unwrap(), expected);
    for location in [
        format!("{storage}/again"),
        format!("{storage}/expired"),
        "/signed".into(),
    ] {
        redirect(&forge, &format!("{location}?key=signature"));
        let error = download(&repository).await.unwrap_err().to_string();
        assert!(!error.contains("signature"), "{error}");
    }
}

#[tokio::test]
async fn refused_archive_is_explained() {
    for kind in [Kind::GitHub, Kind::GitLab] {
        let (repository, forge) = start(kind, Files::new()).await;
        forge.lock().unwrap().failure = Some(("GET /", reply(401, Value::Null)));
        assert_error(download(&repository).await, "does not accept the token");
        forge.lock().unwrap().failure = Some(("GET /", reply(502, Value::Null)));
        assert!(matches!(download(&repository).await, Err(Error::Unavailable(_))));
    }
}

#[tokio::test]
async fn original_tells_text_from_missing_and_other() {
    let large = "a".repeat(MAX_FILE_BYTES + 1);
    let files = [
        ("top.py", ""),
        ("src/cart #1.py", "a\r\nb"),
        ("src/deep/a.py", "a"),
        ("src/large.py", &large),
    ];
    for kind in [Kind::GitHub, Kind::GitLab] {
        let (repository, _) = start(kind, files.map(|(path, text)| (path.into(), text.into())).into()).await;
        for (path, expected) in [
            ("top.py", Original::Text(String::new())),
            ("src/cart #1.py", Original::Text("a\r\nb".into())),
            ("src/cart", Original::Missing),
            ("new/deep/a.py", Original::Missing),
            ("src/deep", Original::Other),
            ("top.py/deep/a.py", Original::Other),
            ("src/large.py", Original::Other),
        ] {
            assert_eq!(
                repository.original("0", path).await.unwrap(),
                expected,
                "{kind:?} {path}"
            );
        }
    }
}

#[tokio::test]
async fn link_is_no_original() {
    let (repository, forge) = start(Kind::GitHub, Files::new()).await;
    let tree = json!({"tree": [{"path": "link", "type": "blob", "mode": "120000", "sha": "0"}]});
    forge.lock().unwrap().failure = Some(("GET /git/trees", reply(200, tree)));
    for path in ["link", "link/a.py"] {
        assert_eq!(repository.original("0", path).await.unwrap(), Original::Other);
    }
}
