//! Tells from a changed value whether it lets somebody in who was locked out.

use opsdeck_fields::FieldPath;

use super::settings::{self, Setting};

/// The last words of the names of settings that demand a login.
const SWITCHES: &[&str] = &[
    "acl",
    "aclfile",
    "auth",
    "authenticate",
    "authentication",
    "authenticator",
    "authn",
    "authorization",
    "authz",
    "htpasswd",
    "login",
    "mtls",
    "oauth",
    "oidc",
    "protected",
    "requirepass",
    "sasl",
    "security",
];
/// Words that can follow those without changing their meaning.
const FILLERS: &[&str] = &[
    "basic", "disable", "disabled", "enable", "enabled", "file", "method", "mode", "request", "required", "type",
];
const ANONYMOUS: &[&str] = &["anon", "anonymous", "noauth", "nopass", "unauthenticated"];
const NEGATIONS: &[&str] = &[
    "bypass", "deny", "disable", "disabled", "disallow", "empty", "no", "skip",
];
const OFF: &[&str] = &[
    "0",
    "allowallauthenticator",
    "any",
    "disable",
    "disabled",
    "false",
    "no",
    "none",
    "off",
    "optional",
    "permissive",
    "trust",
];
const CREDENTIALS: &[&str] = &[
    "apikey",
    "auth",
    "authorization",
    "credential",
    "credentials",
    "htpasswd",
    "pass",
    "passwd",
    "password",
    "passwords",
    "pgpassword",
    "pwd",
    "requirepass",
    "secret",
    "token",
    "tokens",
    "userlist",
];
/// The keys that open nothing.
const PLAIN_KEYS: &[&str] = &[
    "cache",
    "config",
    "lock",
    "partition",
    "primary",
    "queue",
    "routing",
    "sort",
    "topology",
];
/// Words of the credentials that a program checks, and does not send.
const CHECKED: &[&str] = &[
    "accepted",
    "acl",
    "allowed",
    "expected",
    "htpasswd",
    "keys",
    "passwords",
    "requirepass",
    "tokens",
    "userlist",
    "users",
    "valid",
];

/// The way in which a new value opens access.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reopening {
    /// It switches authentication off.
    Authentication,
    /// It changes a credential that the program accepts.
    AcceptedCredential,
    /// It changes a credential, which the program may accept or only send.
    Credential,
}

/// Compares the present text of a field with a new one. None stands for a field that is not set.
pub fn reopening(field: &FieldPath, present: Option<&str>, new: Option<&str>) -> Option<Reopening> {
    // Other fields of Kubernetes only name things, as the selector `app: auth` does.
    let is_free_text = field.touches(&["annotations", "args", "command", "data", "env"]);
    if !is_free_text
        && field.touches(&[
            "template",
            "selector",
            "podSelector",
            "labels",
            "ports",
            "rules",
            "ingress",
            "egress",
        ])
    {
        return None;
    }
    let [removed, added] = settings::changed(field, present, new);
    let is_kept = |old: &Setting| (added.iter()).any(|new| new.name == old.name && demands_login(new) != Some(false));
    if added.iter().any(|it| demands_login(it) == Some(false))
        || removed.iter().any(|it| demands_login(it) == Some(true) && !is_kept(it))
    {
        return Some(Reopening::Authentication);
    }
    let mut credentials = added.iter().chain(&removed).filter(|it| is_credential(it)).peekable();
    credentials.peek()?;
    let is_checked = |it: &Setting| it.words().any(|word| CHECKED.contains(&word));
    Some(match credentials.any(is_checked) {
        true => Reopening::AcceptedCredential,
        false => Reopening::Credential,
    })
}

/// Returns None for a setting that is not about authentication.
fn demands_login(setting: &Setting) -> Option<bool> {
    let has = |words: &[&str]| setting.name.iter().any(|word| words.contains(&word.as_str()));
    let value = setting.value.to_ascii_lowercase();
    let is_on = OFF.contains(&value.as_str()) == has(NEGATIONS);
    let subject = setting.words().rfind(|word| !FILLERS.contains(word))?;
    let proof = ["cert", "certificate", "client", "clients", "key", "password", "token"];
    // Rules of access have their method among other words.
    let names_method = |methods: &[&str]| value.split_whitespace().any(|word| methods.contains(&word));
    if has(ANONYMOUS) || ANONYMOUS.contains(&subject) {
        (!has(&["usage", "telemetry", "stats"])).then_some(!is_on)
    } else if names_method(&["trust", "nopass"]) || (has(&["skip"]) && has(&["grant"])) {
        Some(false)
    } else if names_method(&["valid-user"]) || (has(&["request"]) && names_method(&["auth"])) {
        Some(true)
    } else {
        let is_demand = has(&["require", "required", "empty", "auth"]) && has(&proof) && value.len() <= "false".len();
        let is_of_client = has(&["verify"]) && has(&["client"]);
        (SWITCHES.contains(&subject) || is_demand || is_of_client).then_some(is_on)
    }
}

pub(crate) fn is_credential(setting: &Setting) -> bool {
    // The name of the variable tells what a key of a ConfigMap is.
    if setting.section.windows(2).any(|pair| pair == ["config", "map"]) {
        return false;
    }
    let is_suffix = |word: &&str| matches!(*word, "file" | "hash" | "name" | "ref" | "txt" | "value");
    let names = [&setting.name, &setting.section].map(|name| name.iter().rev().map(String::as_str));
    let is_named = names.into_iter().any(|name| {
        let mut words = name.skip_while(is_suffix);
        match words.next() {
            Some("key" | "keys") => words.next().is_none_or(|word| !PLAIN_KEYS.contains(&word)),
            last => last.is_some_and(|word| CREDENTIALS.contains(&word)),
        }
    });
    let is_amount = setting.value.len() <= 6 && setting.value.starts_with(|c: char| c.is_ascii_digit());
    // `proxy_pass` has an address.
    let is_address = setting.value.contains("://")
        || setting
            .name
            .iter()
            .any(|word| matches!(&**word, "fastcgi" | "grpc" | "proxy" | "uwsgi"))
            && setting.name.last().is_some_and(|word| word == "pass");
    (is_named
        && !is_amount
        && !is_address
        && demands_login(setting).is_none_or(|_| setting.value.len() > "false".len()))
        || setting.value.contains("Bearer ")
}
