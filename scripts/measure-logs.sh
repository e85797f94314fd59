#!/usr/bin/env bash
# Compares the logs of a workload with reading them from the API server. It needs a real node,
# because the kubelet does most of the reading:
#
#   OPSDECK_BIN=$PWD/target/release/opsdeck scripts/node.sh scripts/measure-logs.sh
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"
# shellcheck source=scripts/server.sh
source scripts/server.sh

PODS=10
LOG_LINES=5000
RUNS=15
PROGRAM='BEGIN {
  for (n = 0; n < lines; n++)
    if (n % 20 == 0) printf "ERROR gateway refused ch_%06x: unknown signing key\n", n
    else if (n % 20 == 1) printf "WARN ledger answered slowly: %d ms\n", 600 + n % 300
    else printf "INFO charge ch_%06x captured in %d ms\n", n, n % 200
}'

# measure CURL_ARGUMENT…: prints the median time in milliseconds, and the bytes of the responses.
measure() {
  local start bytes
  for _ in $(seq $RUNS); do
    start=$(date +%s%N)
    bytes=$(curl --fail --no-progress-meter --parallel "$@" | wc -c)
    echo "$((($(date +%s%N) - start) / 1000000)) $bytes"
  done | sort --numeric-sort | sed -n "$((RUNS / 2 + 1))p"
}

[ -n "${NODE_CGROUP:-}" ] || die "usage: scripts/node.sh scripts/measure-logs.sh"
kubectl create deployment web --image localhost/busybox:1 --replicas $PODS -- \
  sh -c "awk -v lines=$LOG_LINES '$PROGRAM' && exec sleep 3600"
kubectl rollout status deployment/web --timeout 2m >/dev/null

echo '- {key: measure, role: operator}' >"$work/keys"
XDG_DATA_HOME=$work start_server serve --kubeconfig "$KUBECONFIG" --api-keys-file "$work/keys" \
  --workload-logs --log-requests-per-second 0
route="/api/v1/workloads/web/logs?namespace=default"
deadline=$((SECONDS + START_TIMEOUT))
until [[ $(curl --silent --header 'X-API-Key: measure' "$address$route") = *"\"total\":$((PODS * LOG_LINES)),"* ]]; do
  [ $SECONDS -lt $deadline ] || die "the server does not read all lines"
  sleep 1
done

api=$(kubectl config view --output 'jsonpath={.clusters[0].cluster.server}')
token=$(kubectl config view --raw --output 'jsonpath={.users[0].user.token}')
pods=$(kubectl get pods --selector app=web --output 'jsonpath={.items[*].metadata.name}' | tr ' ' ,)
read -r reading _ < <(measure --insecure --oauth2-bearer "$token" \
  "$api/api/v1/namespaces/default/pods/{$pods}/log?timestamps=true&tailLines=$LOG_LINES")
echo "$PODS logs of $LOG_LINES lines from the API server: $reading ms"
for path in "$route" "/workloads/default/web?tab=logs"; do
  read -r time bytes < <(measure --header 'X-API-Key: measure' "$address$path")
  echo "$path: $time ms, $((time * 100 / reading)) % of that time, $bytes bytes"
done
