//! The client of a hub for another cluster.
//!
//! The kubeconfig comes from a Secret. It must not run a program, send a file of the server such as
//! its token, or choose a proxy. So only the fields in this file are read, and others are refused.

use super::{retry, transport, with_small_pages};
use http::{Request, Uri};
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use kube::{Client, Config, client::Body};
use opsdeck_api::{Phrase, phrase};
use opsdeck_outgoing::proxy;
use rustls::pki_types::{CertificateDer, pem::PemObject as _};
use serde_json::Value;
use std::io;
use tower::{BoxError, service_fn};

const CLUSTER_FIELDS: [&str; 4] = ["server", "certificate-authority-data", "tls-server-name", "extensions"];
const USER_FIELDS: [&str; 3] = ["token", "client-certificate-data", "client-key-data"];
/// Limits one page of a list, and the events of one watch request.
const MAX_RESPONSE_BYTES: usize = 32 << 20;

/// Returns a client for the current context. An error quotes no value of the kubeconfig.
pub fn member_client(kubeconfig: &[u8]) -> Result<Client, Phrase> {
    let client = transport::api_client(&config(kubeconfig)?, transport::Timeouts::SHORT);
    let client = retry::client(client.map_err(|_| "a certificate, the key or the token is invalid")?);
    let limited = service_fn(move |request: Request<Body>| {
        let client = client.clone();
        async move {
            let response = client.send(request).await?;
            Ok::<_, kube::Error>(response.map(|body| Limited::new(body, MAX_RESPONSE_BYTES).map_err(resumable)))
        }
    });
    Ok(with_small_pages(Client::new(limited, "default")))
}

/// Makes kube continue a watch that has reached the limit with another request.
fn resumable(error: BoxError) -> BoxError {
    match error.is::<LengthLimitError>() {
        true => io::Error::new(io::ErrorKind::UnexpectedEof, error).into(),
        false => error,
    }
}

fn config(kubeconfig: &[u8]) -> Result<Config, Phrase> {
    let file: Value = serde_saphyr::from_slice(kubeconfig).map_err(|error| match error.location() {
        Some(at) => phrase!("it is not valid YAML at line {}, column {}", at.line(), at.column()),
        None => "it is not valid YAML".into(),
    })?;
    let context = entry(&file, "context", &file["current-context"])?;
    let cluster = entry(&file, "cluster", &context["cluster"])?;
    let user = entry(&file, "user", &context["user"])?;
    let [server, authority, server_name, _] = only(cluster, CLUSTER_FIELDS)?;
    let [token, certificate, key] = only(user, USER_FIELDS)?;
    if token.or(certificate).is_none() {
        return Err("its user needs a token or a client certificate".into());
    }
    let server = server.filter(|url| url.starts_with("https://") && !url.contains(['@', '?', '#']));
    let server = server.and_then(|url| url.parse::<Uri>().ok());
    let mut config = Config::new(server.ok_or("its server must be an https URL without a user or a query")?);
    let authorities = authority.map(|data| certificates(data).ok_or("its certificate authority is invalid"));
    config.root_cert = authorities.transpose()?;
    config.tls_server_name = server_name.map(Into::into);
    config.proxy_url = proxy::from_environment(&config.cluster_url).map_err(|_| "$HTTPS_PROXY is invalid")?;
    config.auth_info.token = token.map(Into::into);
    config.auth_info.client_certificate_data = certificate.map(Into::into);
    config.auth_info.client_key_data = key.map(Into::into);
    Ok(config)
}

fn entry<'a>(file: &'a Value, kind: &str, name: &Value) -> Result<&'a Value, Phrase> {
    let mut entries = file[format!("{kind}s")].as_array().into_iter().flatten();
    let found = entries.find(|entry| entry["name"] == *name);
    found
        .map(|entry| &entry[kind])
        .ok_or(phrase!("it has no current {kind}"))
}

/// Returns the texts of the allowed fields, unless another field is set.
fn only<'a, const N: usize>(entry: &'a Value, allowed: [&str; N]) -> Result<[Option<&'a str>; N], Phrase> {
    let is_set = |value: &Value| !matches!(value, Value::Null | Value::Bool(false));
    let mut fields = entry.as_object().into_iter().flatten();
    match fields.find(|(name, value)| is_set(value) && !allowed.contains(&name.as_str())) {
        Some((name, _)) => Err(phrase!(
            "the field {name} is not allowed. Use only {}",
            allowed.join(", ")
        )),
        None => Ok(allowed.map(|name| entry[name].as_str().map(str::trim).filter(|text| !text.is_empty()))),
    }
}

fn certificates(base64: &str) -> Option<Vec<Vec<u8>>> {
    let pem = transport::read_pem(Some(base64), None).ok()??;
    CertificateDer::pem_slice_iter(&pem)
        .map(|der| Some(der.ok()?.to_vec()))
        .collect()
}
