use opsdeck_masking::is_sensitive_name;

#[test]
fn credentials_are_sensitive() {
    for name in [
        "password",
        "dbPassword",
        "DB_PASSWORD",
        "redis.pass",
        "MYSQL_PWD",
        "DB_PW",
        "HASH_SALT",
        "LICENSE_KEY",
        "authToken",
        "GITHUB_TOKEN",
        "awsCredentials",
        "API-KEY",
        "openaiApiKey",
        "clientSecret",
        "secret_key",
        "private-key",
        "AWS_ACCESS_KEY",
        "Set-Cookie",
        "X-Auth",
    ] {
        assert!(is_sensitive_name(name), "{name}");
    }
}

#[test]
fn settings_and_references_are_not_sensitive() {
    for name in [
        "secret",
        "secretName",
        "tlsSecretName",
        "credentialsSecretRef",
        "imagePullSecrets",
        "key",
        "configmap",
        "maxTokens",
        "tokenTTL",
        "passwordPolicy",
        "API_KEY_FILE",
        "cookieName",
        "PWD",
        "compass",
    ] {
        assert!(!is_sensitive_name(name), "{name}");
    }
}
