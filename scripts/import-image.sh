#!/usr/bin/env bash
# import-image.sh FOLDER PROGRAM TAGS CONFIG [TAGS CONFIG]…: moves the files of FOLDER and the shared
# libraries of PROGRAM to the node of node.sh, as one image for each CONFIG. TAGS and CONFIG are
# JSON, as in `docker save`.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

[ -n "${NODE_CGROUP:-}" ] || die "no node is running: use scripts/node.sh"
folder=$1 archive=$1.archive images=()
# The image has no ld.so.cache, so its loader finds libraries only in the default directories.
{ ldd "$2" 2>/dev/null || true; } | while read -r name arrow path _; do
  if [ "$arrow" = '=>' ]; then
    install -D "$path" "$folder/usr/lib/$name"
  elif [[ $name = /* ]]; then
    install -D "$name" "$folder$name"
  fi
done
mkdir "$archive"
tar --create --mode a+rX --file "$archive/layer.tar" --directory "$folder" .
architecture=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
digest=$(openssl sha256 -r "$archive/layer.tar" | cut -d' ' -f1)
while shift 2 && [ $# -gt 0 ]; do
  printf '{"os": "linux", "architecture": "%s", "config": %s, "rootfs": {"type": "layers", "diff_ids": ["sha256:%s"]}}' \
    "$architecture" "$2" "$digest" >"$archive/$#.json"
  images+=("$(printf '{"Config": "%s.json", "RepoTags": %s, "Layers": ["layer.tar"]}' $# "$1")")
done
(IFS=, && echo "[${images[*]}]") >"$archive/manifest.json"
tar --create --directory "$archive" . | ctr --namespace k8s.io images import - >/dev/null
rm -r "$archive" "$folder"
