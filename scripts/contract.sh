#!/usr/bin/env bash
# Fuzzes every operation of the OpenAPI document as each role. Then tests a client that is generated
# from the document. Arguments go to schemathesis.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"
# shellcheck source=scripts/server.sh
source "$ROOT/scripts/server.sh"

PYTHONPATH=$(python_packages contract/requirements.txt)
export PYTHONPATH PYTHONDONTWRITEBYTECODE=1

start_preview() {
  start_server preview --no-simulation --rate-limit-host 1000000 --rate-limit-key 1000000
}

# fuzz KEY FLAG…: fuzzes a new server with fresh data.
fuzz() {
  local key=$1
  shift
  start_preview
  say "Fuzzing with the key $key"
  (
    cd "$work"
    python3 -m schemathesis.cli --config-file "$ROOT/contract/schemathesis.toml" run "$address/api/v1/openapi.json" \
      --header "X-API-Key: $key" --request-timeout 10 --warnings off --no-color \
      ${OPSDECK_SEED:+--seed "$OPSDECK_SEED"} "$@"
  )
  ! grep --quiet panicked "$work/log" || die "the server panicked: $(grep panicked "$work/log")"
}

# The operator key reaches most operations, so it also tests the boundary values of all parameters.
fuzz preview-operator --phases examples,coverage,fuzzing,stateful --max-examples 5 "$@"
fuzz preview-viewer --phases fuzzing --max-examples 3 "$@"
fuzz preview --phases fuzzing,stateful --max-examples 3 "$@"

start_preview
"$bin" openapi >"$work/openapi.json"
printf 'package_name_override: opsdeck_client\npost_hooks: []\n' >"$work/client.yaml"
python3 -m openapi_python_client generate --path "$work/openapi.json" --config "$work/client.yaml" --meta none \
  --output-path "$work/client/opsdeck_client" --fail-on-warning
PYTHONPATH=$PYTHONPATH:$work/client python3 contract/client.py "$address" preview
