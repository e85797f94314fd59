#!/usr/bin/env bash
# Builds target/site: the dashboard's WebAssembly and JavaScript, its styles and the static files,
# each also compressed with brotli and gzip. Does nothing if no input has changed.
# `bundle.sh dev` builds faster, without optimization and compression.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

inputs() {
  find api app style public -type f -print0 | sort -z
  printf '%s\0' .cargo/config.toml Cargo.toml Cargo.lock rust-toolchain.toml scripts/bundle.sh scripts/compress.mjs
}

profile=${1:-wasm-release}
stamp=$ROOT/target/site.stamp
checksum="$profile $(inputs | xargs -0 sha256sum | sha256sum)"
[ -d "$SITE" ] && [ "$(cat "$stamp" 2>/dev/null)" = "$checksum" ] && exit

"$ROOT/scripts/tools.sh" build
say "Building the dashboard for the browser (first time: about 3 minutes)"
cargo build --quiet --locked --package opsdeck-app --bin opsdeck-app --features hydrate \
  --target wasm32-unknown-unknown --profile "$profile"

# The new folder replaces the old one at the end, so that a running server never sees half of it.
new=$ROOT/target/site.new
rm -rf "$new"
mkdir -p "$ROOT/target"
cp -R public "$new"
wasm-bindgen --target web --no-typescript --out-dir "$new" --out-name app \
  "$TARGET/wasm32-unknown-unknown/${profile/dev/debug}/opsdeck-app.wasm"
# Similar functions compress better if they are next to each other.
[ "$profile" = dev ] || wasm-opt -Oz --reorder-functions-by-name \
  --enable-bulk-memory --enable-nontrapping-float-to-int --enable-sign-ext \
  --enable-mutable-globals --enable-reference-types --enable-multivalue \
  "$new/app_bg.wasm" -o "$new/app_bg.wasm"
# The components' styles override the tokens and the base.
{
  cat style/tokens.css style/base.css
  find style -name '*.css' ! -name tokens.css ! -name base.css -print0 | sort -z | xargs -0 cat
} >"$new/main.css"
esbuild --log-level=warning --minify --allow-overwrite --outdir="$new" "$new/app.js" "$new/main.css"
esbuild --log-level=warning --minify --bundle --format=esm --outdir="$new" app/js/page.js
# A JSON text, because both Rust and JavaScript parse it.
node --print '"globalThis.translations=" + JSON.stringify(JSON.stringify(require("./app/locales/pt-BR.json")))' |
  esbuild --minify --charset=utf8 >"$new/pt-BR.js"
[ "$profile" = dev ] || node scripts/compress.mjs "$new"

rm -rf "$SITE"
mv "$new" "$SITE"
printf '%s\n' "$checksum" >"$stamp"
