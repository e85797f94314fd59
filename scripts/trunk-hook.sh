#!/usr/bin/env bash
# trunk-hook.sh ADDRESS: builds the server and the bundle for Trunk, and keeps a preview running on
# ADDRESS until Trunk exits. ARGS has further flags for the preview.
#
# Hydration needs the same components in both builds, so a new server replaces the running one.
# After a change of styles or scripts, the preview keeps running with its state.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

START_TIMEOUT=60
address=$1 trunk=$PPID binary=$TARGET/debug/opsdeck
# Holds the process ID of the preview and the checksum of its binary.
state=$ROOT/target/trunk-$trunk.preview
read -r -a arguments <<<"${ARGS:-}"

is_running() { kill -0 "$1" 2>/dev/null; }

responds() { curl --silent --noproxy '*' --max-time 5 --output /dev/null "$@" "http://$address/trunk/readyz"; }

# Runs the preview until it is replaced or Trunk exits. With SIGKILL, because it stores nothing, and
# would otherwise drain its connections for seconds.
run_preview() {
  # The log of requests would hide compile errors, and the preview's own address does not reload.
  RUST_LOG=${RUST_LOG:-warn} "$binary" preview --samples own --listen "$address" --base-path /trunk \
    ${arguments[@]+"${arguments[@]}"} >/dev/null &
  preview=$!
  disown
  trap 'kill -KILL $preview 2>/dev/null || true; rm -f "$state"' EXIT
  echo "$preview $checksum" >"$state"
  while is_running $trunk && is_running $preview; do sleep 0.2; done
}

export CARGO_INCREMENTAL=1 OPSDECK_EMBED_BUNDLE=false
scripts/tools.sh dev_bundle curl
# The same selection as in `make run`, so that both use the same compiled dependencies.
cargo build --locked --workspace --bin opsdeck --examples
scripts/bundle.sh dev

checksum=$(cksum <"$binary")
deadline=$((SECONDS + START_TIMEOUT))
if [ -f "$state" ]; then
  read -r preview running_checksum <"$state"
  [ "$running_checksum" != "$checksum" ] || exit 0
  kill -KILL "$preview"
  while [ -f "$state" ] && [ $SECONDS -lt $deadline ]; do sleep 0.1; done
fi

! responds || die "$address is in use: stop the other make dev, or change the port in Trunk.toml"
say "Starting the preview. Sign in with the key: preview"
run_preview &
until responds --fail; do
  { is_running $! && [ $SECONDS -lt $deadline ]; } || die "the preview did not become ready"
  sleep 0.1
done
