#!/usr/bin/env bash
# lighthouse.sh URL…: prints the Lighthouse scores of pages of `opsdeck preview` on a simulated phone.
# Each page is measured five times, because the performance score varies.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

[ $# -gt 0 ] || die "usage: lighthouse.sh http://127.0.0.1:8085/incidents …"
flags="--headless --disable-gpu --disable-background-networking"
[ "$(id -u)" != 0 ] || flags+=" --no-sandbox"

for url in "$@"; do
  say "$url"
  for _ in {1..5}; do
    CHROME_PATH=$(find_chromium) npx --yes "lighthouse@$LIGHTHOUSE" "$url" --quiet --output json \
      --chrome-flags="$flags" --extra-headers '{"X-API-Key": "preview"}' \
      --only-categories performance,accessibility,best-practices |
      node --print 'Object.values(JSON.parse(fs.readFileSync(0)).categories).map((c) => c.id + " " + Math.round(c.score * 100)).join(", ")'
  done
done
