# syntax=docker/dockerfile:1
# docker build --tag opsdeck:0.4.0 .
# Versions: Rust in rust-toolchain.toml, tools in scripts/env.sh, crates in Cargo.lock.

FROM node:26-trixie-slim AS build
RUN apt-get update \
 && apt-get install --yes --no-install-recommends build-essential ca-certificates rustup \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /src
# A layer of their own for the tools: they take minutes to build and rarely change.
COPY rust-toolchain.toml Cargo.lock ./
COPY scripts/env.sh scripts/prerequisites.sh scripts/tools.sh scripts/
COPY scripts/bindgen scripts/bindgen
RUN scripts/tools.sh build
COPY . .
# For `opsdeck --version`: --build-arg OPSDECK_COMMIT="$(git rev-parse HEAD)"
ARG OPSDECK_COMMIT
RUN --mount=type=cache,target=/root/.cargo/registry \
    --mount=type=cache,target=/src/target \
    make build-static \
 && install -D target/dist/opsdeck /image/opsdeck \
 && install -d /image/data

# scripts/node.sh copies the same files for the tests, and reads the settings from this stage.
FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /image/opsdeck /opsdeck
# Data directory of the embedded store, used without a cluster. Mount a volume to keep the data.
COPY --from=build --chown=65532:65532 /image/data /data
ENV OPSDECK_DATA_DIR=/data SQLITE_TMPDIR=/data
# A container has its own network, whose loopback interface no published port or Service reaches.
ENV OPSDECK_ALL_INTERFACES=true
# The health check uses the metrics listener, which `opsdeck preview` does not have by default.
ENV OPSDECK_METRICS_LISTEN=127.0.0.1:8080
# Without these limits, glibc keeps the freed memory of lists and diagnoses for each thread.
ENV MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=131072
USER 65532:65532
EXPOSE 8090
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s CMD ["/opsdeck", "healthcheck"]
ENTRYPOINT ["/opsdeck"]
CMD ["serve"]
