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
    ] {
        assert_says(&findings(&yaml, &[line])[0], &[advice]);
    }
    let of_route = findings(&yaml, &["ERROR route /cart not found"]).remove(0);
    assert_eq!(
        of_route.fix.unwrap().text,
        "Look for the cause of the error in the application's settings or code. The container uses the ConfigMap settings."
    );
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

#[test]
fn names_in_error_lead_to_their_place() {
    let container = "{name: app, args: [--shard-map=east.v2], env: [{name: PEER, value: 'grpc://vault-7:9000'}, \
                     {name: SHOP_PAGE_SIZE}], \
                     volumeMounts: [{name: conf, mountPath: /etc/shop}, {name: run, mountPath: /data}]}";
    let volumes = "spec: {volumes: [{name: conf, configMap: {name: router}}, {name: run, emptyDir: {}}], containers";
    let yaml = checkout(container, &crashing("exitCode: 1")).replace("spec: {containers", volumes)
        + "\n---\n{kind: ConfigMap, metadata: {name: router, namespace: shop, \
           managedFields: [{fieldsV1: {'f:data': {'f:routes.json': {}}}}]}}\n---\n\
           {kind: Service, metadata: {name: rates, namespace: shop}, spec: {ports: [{port: 80}]}}";
    for (line, place) in [
        ("panic: /data/state ist belegt", "/data/state is in the emptyDir run"),
        (
            "panic: /etc/shop/a.ini ist leer",
            "/etc/shop/a.ini is in the mount of the ConfigMap router.",
        ),
        ("panic: routes.json ist leer", "routes.json is in the ConfigMap router."),
        (
            "panic: routes.json:12 ist leer",
            "routes.json is in the ConfigMap router.",
        ),
        ("panic: http://rates:80 ist leer", "an address of Service shop/rates."),
        ("panic: page-size ist leer", "sets the variable SHOP_PAGE_SIZE."),
        ("panic: east.v2 ist leer", "the argument --shard-map, or its value."),
        ("panic: vault-7 ist leer", "a value in the variable PEER."),
    ] {
        assert_says(&findings(&yaml, &[line])[0], &[place]);
    }
    let changed = yaml.replace("[{fieldsV1", "[{time: '2026-01-01T11:56:00Z', fieldsV1");
    assert_says(
        &findings(&changed, &["panic: routes.json ist leer"])[0],
        &["changed at 11:56 UTC"],
    );
    let unrelated = findings(&yaml, &["panic: grpc vault-70 /database east"]).remove(0);
    assert_eq!(
        unrelated.fix.unwrap().text,
        "Look for the cause of the error in the application's settings or code. The container uses the ConfigMap router."
    );
}

#[test]
fn file_that_a_sidecar_loads_is_found() {
    let statuses = crashing("exitCode: 1") + ", {name: loader, ready: true, state: {running: {}}}";
    let yaml = checkout("{name: app}, {name: loader}", &statuses)
        + "\n---\n{kind: ConfigMap, metadata: {name: boards, namespace: shop, \
           managedFields: [{fieldsV1: {'f:data': {'f:sales.json': {}}}}]}}";
    let finding = findings(&yaml, &["panic: sales.json ist leer"]).remove(0);
    assert_says(&finding, &["sales.json is in the ConfigMap boards."]);
}
