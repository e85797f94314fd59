# Further queries for the routes whose content depends on them.
queries:
  /objects:
    [kind=ConfigMap&name=settings, kind=Secret&name=seen-secret-here, kind=Secret&name=sh.helm.release.v1.cart.v2,
     kind=Secret, kind=Service&name=cart, kind=Deployment&name=cart, kind=ReplicaSet&name=cart-1,
     kind=Pod&name=cart-2-a, kind=Pod&name=convert, kind=Job&name=migrate, kind=Event, kind=Namespace&name=shop,
     kind=databases.example.test&name=orders]
  /incidents/{name}/logs: [previous=true]
  /incidents/{name}/objects:
    [kind=Event, kind=Deployment&object=cart, kind=ConfigMap&object=settings, kind=Pod&object=convert]
  /postmortems/{name}/issue: [followUp=$FOLLOW_UP]
  /search: [q=cart&workloads=true]
  /silences/matches: [workload=cart]
  /workloads/{name}/commits: [path=cart.py]
  /workloads/{name}/logs: [download=true, previous=true]
  /workloads/{name}/manifest: [object=Pod/cart-2-a, object=Service/cart]
  /workloads/{name}/source:
    [path=cart.py, path=Login.java, path=main.tf, path=chart/templates/secret.yaml, path=secrets/db_password.txt]

# The arguments of each tool, besides the namespace.
tools:
  list_problems: [{}]
  list_workloads: [{}]
  list_changes: [{}]
  get_problem: [{problem: $INCIDENT}]
  read_logs: [{problem: $INCIDENT}]
  propose_fix: [{problem: $INCIDENT}]
  wait_for_fix: [{fix: $FIX, seconds: 1}]
  get_workload: [{name: cart}]
  search_logs: [{name: cart}]
  list_events: [{name: cart}]
  list_revisions: [{name: cart}]
  list_commits: [{name: cart}]
  get_manifest: [{name: cart}, {name: cart, object: Pod/cart-2-a}]
  get_objects:
    - {kind: ConfigMap, name: settings}
    - {kind: Service, name: cart}
    - {kind: Secret, name: seen-secret-here}
    - {kind: Job, name: migrate}
    - {kind: Pod, name: convert}
    - {kind: databases.example.test, name: orders}
  read_source:
    - {name: cart, path: cart.py}
    - {name: cart, path: Login.java}
    - {name: cart, path: main.tf}
    - {name: cart, path: chart/templates/secret.yaml}
    - {name: cart, path: secrets/db_password.txt}
