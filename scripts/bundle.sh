#!/usr/bin/env bash
# Builds the dashboard's WebAssembly and JavaScript, its styles and the static files, each also
# compressed with brotli and gzip. Does nothing if no input has changed.
# `bundle.sh dev` builds faster, without optimization and compression.
#
# The output is target/site, or the absolute path in OPSDECK_SITE. server/build.rs sets that
# variable, also on macOS: use only Bash 3.2 and POSIX tools.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

inputs() {
  find crates/api crates/macros app style public -type f -print0 | LC_ALL=C sort -z
  printf '%s\0' .cargo/config.toml Cargo.toml Cargo.lock rust-toolchain.toml scripts/{bundle.sh,compress.mjs,browser-translations.mjs}
}

profile=${1:-wasm-release}
[ "$profile" != dev ] || profile=wasm-dev
if [ "$profile" = wasm-dev ]; then scripts/tools.sh dev_bundle; else scripts/tools.sh build; fi

if [ -n "${OPSDECK_SITE:-}" ]; then
  TARGET=${CARGO_TARGET_DIR:-$SITE.build}
  export CARGO_TARGET_DIR=$TARGET
fi
# Cargo sets these variables for server/build.rs. They describe the server, not the bundle.
for name in $(compgen -e | grep -E '^CARGO_(CFG|FEATURE)_' || true); do unset "$name"; done

stamp=$SITE.stamp
checksum="$profile ${CARGO_ENCODED_RUSTFLAGS-${RUSTFLAGS-default}} $(inputs | xargs -0 cksum | cksum)"
[ -d "$SITE" ] && [ "$(cat "$stamp" 2>/dev/null)" = "$checksum" ] && exit

say "Building the dashboard for the browser"
# Not --workspace: the features of the server and of the browser exclude each other.
"${CARGO:-cargo}" build --locked --package opsdeck-app --bin opsdeck-app --features hydrate \
  --target wasm32-unknown-unknown --profile "$profile"

# The new folder replaces the old one at the end, so that a running server never sees half of it.
new=$SITE.new
rm -rf "$new"
mkdir -p "$(dirname "$SITE")"
cp -R public "$new"
names=keep-names
# Unoptimized code has many functions with long names, and every browser test loads them.
[ "$profile" != wasm-dev ] || [ "${CARGO_PROFILE_DEV_DEBUG:-}" = true ] || names=remove-names
# The bindings take many seconds, which a change of the styles should not wait for.
module=$TARGET/wasm32-unknown-unknown/$profile/opsdeck-app.wasm
bindings=$module.bindings/$names-$(cksum <"$module" | tr ' ' -)
if [ ! -d "$bindings" ]; then
  rm -rf "$module.bindings"
  opsdeck-bindgen "$module" "$bindings.new" $names
  mv "$bindings.new" "$bindings"
fi
cp -R "$bindings"/* "$new"
# Similar functions compress better if they are next to each other, and not inlined.
[ "$profile" = wasm-dev ] || wasm-opt -Oz --reorder-functions-by-name --one-caller-inline-max-function-size 20 \
  --enable-bulk-memory --enable-nontrapping-float-to-int --enable-sign-ext \
  --enable-mutable-globals --enable-reference-types --enable-multivalue \
  "$new/app_bg.wasm" -o "$new/app_bg.wasm"
# The components' styles override the tokens and the base.
{
  cat style/tokens.css style/base.css
  find style -name '*.css' ! -name tokens.css ! -name base.css -print0 | LC_ALL=C sort -z | xargs -0 cat
} >"$new/main.css"
esbuild --log-level=warning --minify --allow-overwrite --outdir="$new" "$new/app.js" "$new/main.css"
esbuild --log-level=warning --minify --bundle --format=esm --outdir="$new" app/js/page.js
[ "$profile" != wasm-dev ] || esbuild --minify --format=iife <app/trunk/reload.js >>"$new/page.js"
node scripts/browser-translations.mjs | esbuild --minify --charset=utf8 >"$new/pt-BR.js"
[ "$profile" = wasm-dev ] || node scripts/compress.mjs "$new"
# The server puts this hash into the URLs of the bundle, so that browsers can keep the files.
cat "$new"/*.{css,js,wasm} |
  node --print 'require("node:crypto").createHash("sha256").update(fs.readFileSync(0)).digest("hex").slice(0, 12)' >"$new/bundle.hash"

rm -rf "$SITE"
mv "$new" "$SITE"
printf '%s\n' "$checksum" >"$stamp"
