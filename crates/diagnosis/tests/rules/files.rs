//! Tests of advice that follows from the paths in an error.

use crate::{
    assert_says,
    fixtures::{checkout, crashing, waiting},
    logs::findings,
};

#[test]
fn path_is_compared_with_mounts() {
    let container = "{name: app, securityContext: {readOnlyRootFilesystem: true}, volumeMounts: [\
                     {name: conf, mountPath: /etc/shop}, {name: conf, mountPath: /app.ini, subPath: ini}, \
                     {name: data, mountPath: /data}]}";
    let volumes = "spec: {volumes: [{name: conf, configMap: {name: settings}}], containers";
    let yaml = checkout(container, &crashing("exitCode: 1")).replace("spec: {containers", volumes);
    for (line, advice) in [
        (
            "OSError: No usable temporary directory found in ['/tmp']",
            "readOnlyRootFilesystem",
        ),
        (
            "panic: open /etc/shop/a.yaml: no such file or directory",
            "keys of the ConfigMap settings",
        ),
        ("panic: read /app.ini: is a directory", "Set subPath to a key"),
        (
            "/run.sh: line 2: /data/start: No such file or directory",
            "volume data is mounted at /data",
        ),
        (
            "panic: open /database/a: no such file or directory",
            "No volume is mounted at /database/a",
        ),
        ("panic: open /var/log/a: permission denied", "user that owns the path"),
        ("ERROR route /cart not found", "Look up the quoted error"),
    ] {
        assert_says(&findings(&yaml, &[line])[0], &[advice]);
    }
}

#[test]
fn volume_hides_the_command() {
    let status = waiting(
        "RunContainerError",
        "exec: \"/srv/run\": stat /srv/run: no such file or directory",
    );
    let yaml = checkout("{name: app, volumeMounts: [{name: data, mountPath: /srv}]}", &status);
    assert_says(&findings(&yaml, &[])[0], &["mounted at /srv", "hides the files"]);
}
