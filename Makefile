SHELL := bash
.DEFAULT_GOAL := help
.PHONY: help run server build build-static test test-rust test-e2e test-node conformance contract cluster soak measure bench lint fmt deny bundle shots

help: ## List all targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-12s %s\n", $$1, $$2 }' Makefile

run: ## Serve sample data on http://127.0.0.1:8085; pass flags with ARGS='--no-simulation'
	@scripts/tools.sh rust
	@$(MAKE) --no-print-directory --jobs 2 bundle server BUNDLE_PROFILE=dev
	@cargo run --quiet --locked --package opsdeck -- preview $(ARGS)

# Needs no bundle, so `make run` builds both at the same time.
server:
	@echo "== Building the server (first time: about 6 minutes)"
	@cargo build --quiet --locked --package opsdeck

build: bundle ## Build the release binary target/release/opsdeck
	@echo "== Building the release binary (first time: about 20 minutes)"
	@cargo build --quiet --release --locked --package opsdeck

# Only for the container image: static glibc can fail to load a host's NSS modules.
build-static: bundle
	@cargo rustc --quiet --release --locked --package opsdeck --bin opsdeck -- -C target-feature=+crt-static

test: ## Run all checks and tests; CI runs this
	@scripts/test.sh format chart bundle lint rust conformance contract e2e real_node

test-rust: ## Run the Rust tests
	@scripts/test.sh rust

test-e2e: ## Run the browser tests; select some with ARGS='-g approval'
	@scripts/test.sh bundle e2e

test-node: ## Test the Helm chart on a real Kubernetes node; needs root
	@scripts/test.sh real_node

conformance: ## Compare the REST API with recorded responses of the ChatCLI operator
	@scripts/test.sh conformance

contract: ## Fuzz the REST API from its OpenAPI document and test a generated client
	@scripts/test.sh contract

cluster: ## Start a real Kubernetes API server with the sample objects
	@scripts/tools.sh cluster
	@cargo test --quiet --locked --package opsdeck --test cluster -- --ignored --nocapture interactive

soak: build ## Attack the release binary, and repeat the race, crash and network fault tests; OPSDECK_SEED=n sets the first seed
	@OPSDECK_BIN=$${CARGO_TARGET_DIR:-$(CURDIR)/target}/release/opsdeck cargo test --locked --package opsdeck --test it -- --ignored --nocapture --test-threads 1 soak
	@scripts/tools.sh cluster
	@cargo test --locked --package opsdeck --test cluster -- --ignored --nocapture soak
	@OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} cargo test --locked --package opsdeck --test it -- races
	@OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} cargo test --locked --package opsdeck --test store -- crash
	@OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} OPSDECK_SCHEDULES=$${OPSDECK_SCHEDULES:-200} cargo test --locked --package opsdeck --test cluster -- --nocapture network_faults concurrent_votes

measure: ## Measure memory and start-up time by number of objects; OPSDECK_OBJECTS='1000 10000'
	@scripts/tools.sh cluster
	@cargo test --quiet --locked --package opsdeck --test cluster -- --ignored --nocapture --test-threads 1 measure

bench: ## Run the benchmarks
	@cargo bench --locked --package opsdeck --package opsdeck-diagnosis

lint: ## Check formatting and lints of Rust, shell and TypeScript
	@scripts/test.sh format bundle lint

fmt: ## Format the Rust code
	@cargo fmt --all

deny: ## Check licenses and sources of the dependencies; CHECK=advisories needs internet access
	@scripts/tools.sh deny
	@source scripts/env.sh && cargo deny check $(or $(CHECK),bans licenses sources)

bundle: ## Build the dashboard for the browser into target/site
	@scripts/bundle.sh $(BUNDLE_PROFILE)

shots: ## Write screenshots of all pages to shots/
	@scripts/test.sh bundle shots
