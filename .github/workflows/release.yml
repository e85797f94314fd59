# Publishes a release for a tag such as v0.3.0: binaries for Linux and macOS, the image, the Helm
# chart, and the manifest of the kubectl plugin.
name: release
on:
  push:
    tags: ["v*"]
permissions: {}
# Enables pipefail.
defaults:
  run:
    shell: bash
env:
  VERSION: ${{ github.ref_name }}
  GH_TOKEN: ${{ github.token }}
jobs:
  test:
    permissions:
      contents: read
    uses: ./.github/workflows/test-all.yml

  draft:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: grep --line-regexp --fixed-strings "version = \"${VERSION#v}\"" Cargo.toml
      - name: Create the release, with its installation commands
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          gh release create "$VERSION" --draft --verify-tag --generate-notes --notes-file - <<END
          ~~~
          curl --fail --location https://github.com/$GITHUB_REPOSITORY/releases/download/$VERSION/opsdeck-linux-amd64.tar.gz | tar xz opsdeck
          docker run --rm --publish 127.0.0.1:8085:8085 $image:${VERSION#v} preview --samples own --listen 0.0.0.0:8085
          helm install opsdeck oci://$(dirname "$image")/charts/opsdeck --version ${VERSION#v} --namespace opsdeck --create-namespace
          ~~~
          END

  binary:
    needs: draft
    strategy:
      # The other builds continue, so that "Re-run failed jobs" repeats only the failed one.
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-26, macos-26-intel]
    runs-on: ${{ matrix.runner }}
    # A build without a cache takes over an hour of CPU, and Intel Macs can be three times slower.
    timeout-minutes: 240
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - run: scripts/tools.sh rust
      # The binary needs the C library that it was built with, or a newer one. The container has
      # glibc 2.35, and uses Rust and Node.js of the runner.
      - name: Build and test the archive for Linux
        if: runner.os == 'Linux'
        run: |
          docker run --rm --user "$(id -u):$(id -g)" --env HOME --env PATH --workdir "$PWD" \
            --volume "$HOME:$HOME" --volume "$RUNNER_TOOL_CACHE:$RUNNER_TOOL_CACHE" \
            buildpack-deps:jammy bash -c 'make dist && scripts/test-archive.sh target/dist/*.tar.gz'
      - name: Build and test the archive for macOS
        if: runner.os == 'macOS'
        env:
          # Otherwise, the C code of dependencies needs the macOS version of the runner.
          MACOSX_DEPLOYMENT_TARGET: "11.0"
          GH_TOKEN: ""
        run: |
          make dist
          scripts/test-archive.sh target/dist/*.tar.gz
      - run: gh release upload --clobber "$VERSION" target/dist/*.tar.gz

  image:
    needs: draft
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, arch: amd64 }
          - { runner: ubuntu-24.04-arm, arch: arm64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 240
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - run: docker buildx create --use
      - name: Start the image
        run: |
          docker buildx build --load --build-arg OPSDECK_COMMIT="$GITHUB_SHA" --tag opsdeck:test .
          docker run --detach --publish 127.0.0.1:8085:8085 opsdeck:test preview --listen 0.0.0.0:8085
          curl --fail --retry 30 --retry-all-errors --retry-delay 1 --output /dev/null \
            --header 'X-API-Key: preview' http://127.0.0.1:8085/api/v1/incidents
      - name: Build and push the image
        env:
          ARCH: ${{ matrix.arch }}
        run: |
          docker buildx build --push --sbom=true --provenance=mode=max --build-arg OPSDECK_COMMIT="$GITHUB_SHA" \
            --tag "ghcr.io/${GITHUB_REPOSITORY,,}:${VERSION#v}-$ARCH" .

  publish:
    needs: [binary, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - run: go install github.com/sigstore/cosign/v3/cmd/cosign@v3.1.6
      - name: Publish the image for all architectures
        run: |
          tag=$IMAGE:${VERSION#v}
          docker buildx imagetools create --tag "$tag" "$tag-amd64" "$tag-arm64"
          digest=$(docker buildx imagetools inspect "$tag" --format '{{json .Manifest}}' | jq --raw-output .digest)
          ~/go/bin/cosign sign --yes --recursive "$IMAGE@$digest"
          echo "DIGEST=$digest" >>"$GITHUB_ENV"
      - name: Publish the chart, which installs this image
        run: |
          sed --in-place "s|^  repository: opsdeck$|  repository: $IMAGE|; s|^  digest: \"\"$|  digest: $DIGEST|" deploy/chart/values.yaml
          helm package deploy/chart
          digest=$(helm push opsdeck-*.tgz "oci://$(dirname "$IMAGE")/charts" 2>&1 | tee /dev/stderr | awk '/^Digest:/ { print $2 }')
          ~/go/bin/cosign sign --yes "$(dirname "$IMAGE")/charts/opsdeck@$digest"
      - name: Publish checksums and the kubectl plugin
        run: |
          gh release download "$VERSION" --pattern 'opsdeck-*.tar.gz'
          sha256sum opsdeck-*.tar.gz >checksums.txt
          ~/go/bin/cosign sign-blob --yes --bundle checksums.txt.sigstore.json checksums.txt
          sed "s|VERSION|$VERSION|g; s|REPOSITORY|$GITHUB_REPOSITORY|g" deploy/krew.yaml >opsdeck.yaml
          while read -r checksum file; do
            sed --in-place "s|SHA256_OF_$file|$checksum|" opsdeck.yaml
          done <checksums.txt
          if grep SHA256_OF_ opsdeck.yaml; then exit 1; fi
          gh release upload --clobber "$VERSION" checksums.txt checksums.txt.sigstore.json opsdeck.yaml
          gh release edit "$VERSION" --draft=false
