use opsdeck_masking::text;

fn with_times(log: &str) -> String {
    let lines: Vec<_> = log
        .lines()
        .map(|line| format!("2026-01-05T10:00:00.5Z {line}"))
        .collect();
    lines.join("\n")
}

#[test]
fn value_on_later_line_is_masked() {
    for form in [
        "ERROR cannot load settings: password:\n    §\nFATAL exiting",
        "env\n  - name: DB_PASSWORD\n    value: §\n  - name: MODE\n    value: plain",
        "- name: API_TOKEN\n  value: |-\n    §\n- name: MODE",
        "config\n  password: |\n    §\n\n    §\n  host: db",
        "{\n  \"password\":\n    \"§\",\n  \"host\": \"db\"\n}",
        "dump --password \\\n    § \\\n    --host db",
    ] {
        for form in [form.to_owned(), with_times(form), form.replace('\n', "\r\n")] {
            assert_eq!(text(&form.replace('§', "Hx4mPw82Qa")), form.replace('§', "***"));
        }
    }
}

#[test]
fn mappings_frames_and_explanations_stay() {
    for log in [
        "secret:\n  name: db\n  secretName: x",
        "password:\n  secretKeyRef:\n    name: db",
        "\"password\":\n  \"name\": \"db\"",
        "- name: DB_PASSWORD\n  valueFrom:\n    secretKeyRef:",
        "wrong password:\n\tat shop.Login.check(Login.java:12)",
        "wrong password:\n\tlogin.go:12",
        "cannot get token:\n  connection refused",
        "password:\nexiting",
    ] {
        assert_eq!(text(log), log);
        assert_eq!(text(&with_times(log)), with_times(log));
    }
}
