//! The client of Prometheus, for SLOs and for signals.

mod reader;

pub use reader::{SignalReader, SignalSettings};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http::{HeaderValue, Request, Response, Uri, header};
use jiff::SignedDuration;
use opsdeck_api::{Phrase, access::Scope, phrase};
use opsdeck_domain::monitoring::slo::{
    plan::{Failure, Measurement, Plan, Readings},
    query, tenant,
};
use opsdeck_outgoing::{Client, Limits};
use opsdeck_resources::service_level_objective::Indicator;
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use secrecy::{ExposeSecret as _, SecretString};
use std::{io, path::PathBuf, str::FromStr, time::Duration};

const SLO_LIMITS: Limits = Limits {
    timeout: Duration::from_secs(20),
    max_response_bytes: 1 << 20,
};

/// The address of a server with the API of Prometheus or Alertmanager.
/// `Debug` hides the credentials.
#[derive(Clone, Debug)]
pub struct PrometheusUrl {
    /// Has no credentials, and no slash at the end.
    pub(crate) base: String,
    pub(crate) authorization: Option<HeaderValue>,
    /// A user whose password is not in the URL. A service can use a token in its place.
    user: Option<SecretString>,
}

/// Does not quote the URL, which can contain a password.
#[derive(Debug, thiserror::Error)]
#[error("must be an http or https URL without a query, such as http://prometheus.monitoring:9090")]
pub struct InvalidUrl;

#[derive(Clone, Debug)]
pub struct Prometheus {
    pub url: PrometheusUrl,
    pub token_file: Option<PathBuf>,
    /// The value of `X-Scope-OrgID`.
    pub tenant: Option<HeaderValue>,
    pub client: Client,
    /// The namespaces whose objectives may send queries.
    pub scope: Scope,
}

impl PrometheusUrl {
    pub fn has_password(&self) -> bool {
        self.authorization.is_some() && self.user.is_none()
    }
}

impl FromStr for PrometheusUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let url: Uri = text.trim().parse().map_err(|_| InvalidUrl)?;
        let (Some(scheme @ ("http" | "https")), Some(authority), None) =
            (url.scheme_str(), url.authority(), url.query())
        else {
            return Err(InvalidUrl);
        };
        let (credentials, host) = authority.as_str().rsplit_once('@').unzip();
        // A slash in a password ends the authority, and the rest of the password would be shown.
        if url.path().contains('@') || authority.host().is_empty() {
            return Err(InvalidUrl);
        }
        let path = url.path().trim_end_matches('/');
        Ok(Self {
            base: format!("{scheme}://{}{path}", host.unwrap_or(authority.as_str())),
            authorization: credentials.map(basic_authorization).transpose()?,
            user: credentials.filter(|it| !it.contains(':')).map(Into::into),
        })
    }
}

impl Prometheus {
    /// Returns whether an admin has named a namespace. The default `*` names none.
    pub(crate) fn trusts(&self, namespace: &str) -> bool {
        let mut named = self.scope.clone();
        if let Scope::Namespaces(patterns) = &mut named {
            patterns.retain(|pattern| pattern != "*");
        }
        named.contains(namespace)
    }

    /// Sends one query after the other, shortest window first. After a query that fails, the longer
    /// ones would fail too.
    pub(crate) async fn measure(&self, indicator: &Indicator, plan: Plan) -> Measurement {
        let (mut readings, mut failure) = (Readings::new(), None);
        for window in plan.windows() {
            match self.read(indicator, &plan, window).await {
                Ok(good) => readings.extend([(window, good)]),
                Err(no_data @ Failure::NoData(_)) => failure = Some(no_data),
                Err(other) => {
                    failure = Some(other);
                    break;
                }
            }
        }
        Measurement {
            plan,
            readings,
            failure,
        }
    }

    async fn read(&self, indicator: &Indicator, plan: &Plan, window: SignedDuration) -> Result<f64, Failure> {
        let mut text = query::for_window(indicator, window);
        if let Some(namespace) = &plan.limit {
            text = tenant::limit(&text, namespace)?.0;
        }
        let path = path("query?", &text, SLO_LIMITS);
        let response = self.get(&path, SLO_LIMITS).await.map_err(Failure::Query)?;
        query::read(indicator, window, response.status().as_u16(), response.body())
    }

    async fn get(&self, path: &str, limits: Limits) -> Result<Response<Bytes>, Phrase> {
        let response = self.send(path, limits).await?;
        // Google's service refuses the parameters that it does not know.
        if response.status() == 400 && String::from_utf8_lossy(response.body()).contains("partial_response") {
            return self
                .send(&path.replacen("&partial_response=false", "", 1), limits)
                .await;
        }
        Ok(response)
    }

    async fn send(&self, path: &str, limits: Limits) -> Result<Response<Bytes>, Phrase> {
        let mut request = Request::get(format!("{}{path}", self.url.base));
        if let Some(file) = &self.token_file {
            // The kubelet replaces the token of a service account before it expires.
            let content = tokio::fs::read(file).await.and_then(opsdeck_settings::decode);
            let token = match (content, &self.url.user) {
                (Ok(password), Some(user)) => {
                    let password = utf8_percent_encode(password.trim(), NON_ALPHANUMERIC);
                    basic_authorization(&format!("{}:{password}", user.expose_secret())).map_err(|it| it.to_string())
                }
                (content, _) => bearer_authorization(content),
            };
            let token = token.map_err(|reason| phrase!("Cannot use --prometheus-token-file: {reason:tr}"))?;
            request = request.header(header::AUTHORIZATION, token);
        } else if let Some(authorization) = &self.url.authorization {
            request = request.header(header::AUTHORIZATION, authorization);
        }
        if let Some(tenant) = &self.tenant {
            request = request.header("x-scope-orgid", tenant);
        }
        let request = request.body(Bytes::new());
        let request = request.map_err(|_| "The query is too long. Move it into a recording rule.")?;
        let response = self.client.send(request, limits).await;
        response.map_err(|error| phrase!("The request to Prometheus failed: {error}"))
    }
}

/// Returns the path of a request. `endpoint` ends with `?` or `&`. Without `partial_response`,
/// Thanos answers from the stores that it can reach.
fn path(endpoint: &str, query: &str, limits: Limits) -> String {
    let (timeout, query) = (limits.timeout.as_secs(), utf8_percent_encode(query, NON_ALPHANUMERIC));
    format!("/api/v1/{endpoint}timeout={timeout}&partial_response=false&query={query}")
}

/// Returns the header for the content of a token file. The error does not quote the token.
pub fn bearer_authorization(content: io::Result<String>) -> Result<HeaderValue, String> {
    let content = content.map_err(|error| error.to_string())?;
    let value = HeaderValue::try_from(format!("Bearer {}", content.trim())).ok();
    let value = value.filter(|_| !content.trim().is_empty());
    let mut value = value.ok_or("the file must have one line with the token")?;
    value.set_sensitive(true);
    Ok(value)
}

fn basic_authorization(credentials: &str) -> Result<HeaderValue, InvalidUrl> {
    let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
    let decoded: Vec<u8> = percent_decode_str(&format!("{user}:{password}")).collect();
    let mut value = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(decoded))).map_err(|_| InvalidUrl)?;
    value.set_sensitive(true);
    Ok(value)
}
