use opsdeck_masking::Credentials;

fn masked(path: &str, text: &str) -> String {
    Credentials::of_source(path, text, Vec::new()).mask(text)
}

#[test]
fn structure_names_a_weak_password() {
    let secret = "kind: Secret\nmetadata:\n  name: {{ .Release.Name }}-db\nstringData:\n";
    for (path, text) in [
        (
            "templates/db.yaml",
            &*format!("{secret}{{{{- if .Values.db }}}}\n  first: VALUE\n"),
        ),
        ("templates/db.yaml", &format!("{secret}  first: |\n    VALUE\n")),
        (
            "templates/db.yaml",
            &format!("{secret}  first: {{{{ \"VALUE\" | quote }}}}\n"),
        ),
        ("secrets/db_password.txt", "VALUE\n"),
        ("secrets/db", "VALUE"),
        ("deploy/master.key", "VALUE"),
        ("deploy/secrets.env", "DB=VALUE\n"),
        ("home/.pgpass", "db:5432:*:shop:VALUE\r\n"),
        ("Pool.java", "pool.setPassword(\"VALUE\");"),
        ("pool.py", "get_token(user, \"VALUE\")"),
        ("pool.go", "client.WithCredentials(user, \"VALUE\")"),
        (
            "main.tf",
            "variable \"db_password\" {\n  validation {\n  }\n  default = \"VALUE\"\n}\n",
        ),
        ("values.tpl", "- {key: DB_PASSWORD, value: VALUE}\n"),
        ("values.tpl", "- key: DB_PASSWORD\n  value: VALUE\n"),
    ] {
        let shown = masked(path, &text.replace("VALUE", "sunshine"));
        assert!(shown.contains("***") && !shown.contains("sunshine"), "{shown}");
    }
}

#[test]
fn code_about_credentials_stays_readable() {
    for (path, text) in [
        (
            "secrets/token.py",
            "raise TokenError(\"has expired\")\nfound.containsKey(\"region\")",
        ),
        ("a.py", "read_secret(\"API_TOKEN\")"),
        ("A.java", "vault.getSecret(\"orders\");\norders.save();"),
        ("services/token/Dockerfile", "FROM alpine\nUSER nobody"),
        ("Dockerfile.auth", "FROM alpine\nUSER nobody"),
        (
            "main.tf",
            "variable \"db_password\" {\n}\nvariable \"region\" {\n  default = \"north\"\n}",
        ),
        (
            "secret.yaml",
            "apiVersion: v1\nkind: Secret\ndata:\n  a: {{ .Values.a }}\ntype: Opaque",
        ),
        (
            "all.yaml",
            "kind: Secret\ndata: {}\n---\nkind: ConfigMap\ndata:\n  level: debug",
        ),
    ] {
        assert_eq!(masked(path, text), text);
    }
}
