SHELL := bash
.DEFAULT_GOAL := help
.PHONY: help run dev build build-static dist test test-system test-slow test-seeds test-all test-status test-rust test-cluster test-e2e test-node test-shops \
	conformance contract generate cluster soak fuzz measure measure-diagnosis measure-repairs measure-requests \
	measure-busy measure-reads bench lint fmt deny bundle shots

TARGET_DIR := $(or $(CARGO_TARGET_DIR),$(CURDIR)/target)
# Overrides `build.target-dir` of the user's Cargo configuration, as scripts/env.sh does.
export CARGO_BUILD_TARGET_DIR := $(TARGET_DIR)
# A selection of packages would change the features of dependencies, and compile them again.
CARGO_TEST := cargo test --workspace --locked
# Incremental compilation slows down a first build, and fills gigabytes. While you edit, set it to 1.
export CARGO_INCREMENTAL ?= 0
# rustc is faster if its allocator, jemalloc, uses huge pages.
ifneq ($(wildcard /sys/kernel/mm/transparent_hugepage),)
export MALLOC_CONF ?= thp:always,metadata_thp:always
endif

# Lists of stages for scripts/test.sh.
LINTS := +format,lint_python lint_js chart_readme
SYSTEM_LINTS := lint_shell,lint_workflows,chart
TESTS := $(LINTS) bundle build +conformance,agents,e2e rust
ALL_TESTS := $(SYSTEM_LINTS) script_tests $(TESTS) embed archive size clippy scenarios +every_page,slow_e2e slow_rust \
	cluster slow_cluster +in_pod,alerting,model,contract overload argo_cd dev_loop +static real_node upgrade code_fixes shops timeline image

help: ## List all targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "%-12s %s\n", $$1, $$2 }' Makefile

# With --examples, Cargo enables the features of the dev-dependencies, so the tests can use the same
# compiled dependencies.
run: ## Serve sample data on http://127.0.0.1:8085; pass flags with ARGS='--samples all'
	@scripts/prerequisites.sh checkout run_disk dev_bundle
	@echo "== Builds the dashboard and the server, then serves sample data."
	@echo "== The first time takes up to 19 minutes on 2 slow cores."
	@scripts/bundle.sh dev
	@echo "== Building the server"
	@cargo build --locked --workspace --bin opsdeck --examples
	@"$(TARGET_DIR)/debug/opsdeck" preview --samples own $(ARGS)

# Trunk refuses the usual NO_COLOR=1.
dev: ## Serve sample data on http://127.0.0.1:8086, and rebuild and reload the dashboard after each change
	@scripts/tools.sh checkout test_disk trunk
	@source scripts/env.sh && exec env -u NO_COLOR trunk serve

build: ## Build the release binary target/release/opsdeck
	@scripts/tools.sh build
	@cargo build --release --locked --package opsdeck

# Only for the container image: static glibc can fail to load a host's NSS modules.
build-static:
	@cargo rustc --profile dist --locked --package opsdeck --bin opsdeck -- -C target-feature=+crt-static

dist: ## Write the release archive to target/dist
	@scripts/tools.sh build
	@cargo build --profile dist --locked --package opsdeck
	@scripts/dist.sh "$(TARGET_DIR)/dist/opsdeck" "$(TARGET_DIR)/dist"

test: ## Run the Rust, conformance and core browser tests, and the quick lints; leave stages out with SKIP_STAGES=e2e
	@echo "== Installs missing tools, runs the lints, then the Rust tests beside the browser tests."
	@echo "== After make run, this takes about 30 minutes on 2 slow cores."
	@scripts/test.sh $(TESTS)

# Clippy compiles all crates once more, so it runs beside the tests that mostly wait for timers.
test-system: ## Run the other lints, and the tutorials with their repairs on a real node; needs root
	@scripts/test.sh bundle build +clippy $(SYSTEM_LINTS) script_tests tutorial

test-slow: ## Run the browser, Rust and cluster tests that make test and make test-system leave out
	@scripts/test.sh bundle build +slow_e2e slow_rust scenarios cluster slow_cluster

test-seeds: export OPSDECK_SEED := $(or $(OPSDECK_SEED),$(shell echo $$((RANDOM * 32768 + RANDOM))))
test-seeds: export OPSDECK_TIMELINES ?= 1000
test-seeds: ## Check the promise of paging on 1 000 new random timelines, or on OPSDECK_TIMELINES=n from OPSDECK_SEED=n
	@echo "== To repeat this run: make test-seeds OPSDECK_SEED=$$OPSDECK_SEED OPSDECK_TIMELINES=$$OPSDECK_TIMELINES"
	@scripts/tools.sh rust
	@cargo test --locked --profile seeds --package opsdeck-controllers --lib random_seeds -- --ignored --nocapture

test-all test-status: export OPSDECK_EMBED_BUNDLE := true
test-all: ## Run all stages that have not passed on this tree, with the release bundle; select some with STAGES=upgrade; needs root
	@scripts/test.sh --resume $(if $(STAGES),embed $(STAGES),$(ALL_TESTS))
ifdef STAGES
	@echo "== Of all stages:"
	@scripts/test.sh --status $(ALL_TESTS) || true
endif

test-status: ## List the stages that make test-all still has to run
	@scripts/test.sh --status $(ALL_TESTS)

test-rust: ## Run the Rust tests that need no other programs
	@scripts/test.sh rust

test-cluster: ## Run the Rust tests that need a Kubernetes API server or helm; select some with ARGS=watches
	@scripts/test.sh scenarios cluster slow_cluster

test-e2e: ## Run the browser tests; select some with ARGS='-g approval'
	@scripts/test.sh bundle build all_e2e

test-node: ## Test the Helm chart on a real Kubernetes node; needs root; select tests with ARGS='-k https'
	@scripts/test.sh embed real_node

test-shops: ## Judge the diagnosis and fixes by real requests, on an idle machine; needs root
	@scripts/test.sh embed shops

conformance: ## Compare the REST API with recorded responses of the ChatCLI operator
	@scripts/test.sh build conformance

contract: ## Fuzz the REST API from its OpenAPI document and test a generated client
	@scripts/test.sh build contract

generate: ## Rewrite the generated docs, and the snapshots of the interface and the causes
	@OPSDECK_UPDATE=1 INSTA_UPDATE=always $(CARGO_TEST) --test it --test rules -- generated_docs compatibility each_cause

cluster: ## Start a real Kubernetes API server with the sample objects
	@scripts/tools.sh cluster
	@scripts/ignored-tests.sh cluster interactive --nocapture

soak: export OPSDECK_SEED := $(or $(OPSDECK_SEED),$(shell echo $$((RANDOM * 32768 + RANDOM))))
soak: build ## Attack the release binary, and repeat the random, race and crash tests with a new seed, or with OPSDECK_SEED=n
	@echo "== To repeat this run: make soak OPSDECK_SEED=$$OPSDECK_SEED"
	@PROPTEST_RNG_SEED=$$OPSDECK_SEED PROPTEST_CASES=$${PROPTEST_CASES:-2048} $(CARGO_TEST) --quiet
	@PROPTEST_RNG_SEED=$$OPSDECK_SEED PROPTEST_CASES=$${PROPTEST_CASES:-2048} scripts/test.sh slow_rust
	@OPSDECK_BIN="$(TARGET_DIR)/release/opsdeck" scripts/test.sh contract
	@OPSDECK_BIN="$(TARGET_DIR)/release/opsdeck" scripts/ignored-tests.sh it soak --nocapture --test-threads 1
	@scripts/tools.sh cluster
	@scripts/ignored-tests.sh cluster soak --nocapture
	@OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} $(CARGO_TEST) --test it -- races
	@OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} $(CARGO_TEST) --test store --test it -- crash
	@source scripts/env.sh && OPSDECK_ROUNDS=$${OPSDECK_ROUNDS:-100} OPSDECK_SCHEDULES=$${OPSDECK_SCHEDULES:-200} \
		$(CARGO_TEST) --test cluster -- --ignored --nocapture network_faults concurrent_votes

fuzz: ## Fuzz the parsers with libFuzzer; select some with TARGETS=alerts, and the seconds for each with DURATION=600
	@scripts/fuzz.sh $(or $(DURATION),600) $(TARGETS)

measure: ## Measure memory and start-up time by number of objects; OPSDECK_OBJECTS='1000 10000'
	@scripts/tools.sh cluster
	@scripts/ignored-tests.sh cluster measure --nocapture --test-threads 1

measure-busy: ## Count incidents and pages in a simulated cluster (OPSDECK_FAULTS=zone,crash), or measure costs (OPSDECK_COSTS=all)
	@scripts/tools.sh cluster
ifdef OPSDECK_COSTS
	@source scripts/env.sh && scripts/costs/measure_costs.py $${OPSDECK_BIN:?must be the path of a release build} $(OPSDECK_COSTS)
else
	@scripts/ignored-tests.sh cluster busy --nocapture
endif

measure-reads: ## Time each GET, page and command that reads, at two sizes; needs OPSDECK_BIN
	@scripts/costs/measure_reads.py $${OPSDECK_BIN:?must be the path of a release build}

measure-diagnosis: ## Measure the diagnosis of 10 000 pods and of large recordings; needs OPSDECK_BIN
	@scripts/tools.sh cluster
	@source scripts/env.sh && scripts/measure-diagnosis.py $${OPSDECK_BIN:?must be the path of a release build}

measure-repairs: ## Print how many faults are repaired on a real node; MODE=terminal or server, or MODEL_URL=… MODEL=…; needs root
	@OPSDECK_FAULTS=$${OPSDECK_FAULTS:-all} ARGS='-k test_fixes_do_no_harm$(if $(MODE),[$(MODE)]) --maxfail 2 --capture no' \
		$(if $(MODEL_URL),python3 deploy/tests/shops/repairs/model_relay.py) scripts/test.sh embed shops

measure-requests: ## Run all shops of deploy/tests/shops on a real node, and print how many are diagnosed; needs root
	@OPSDECK_FAULTS=all ARGS='-k test_requests --capture no' scripts/test.sh embed shops

bench: ## Run the benchmarks
	@cargo bench --locked --workspace --bench '*'

lint: ## Check formatting and lints of all languages, the workflows and the chart
	@scripts/test.sh $(LINTS) $(SYSTEM_LINTS) clippy

fmt: ## Format the Rust code
	@cargo fmt --all

deny: ## Check licenses and sources of the dependencies; CHECK=advisories needs internet access
	@scripts/tools.sh deny
	@source scripts/env.sh && cargo deny check $(or $(CHECK),bans licenses sources)

bundle: ## Build the dashboard for the browser into target/site; BUNDLE_PROFILE=dev skips the optimization
	@scripts/bundle.sh $(BUNDLE_PROFILE)

shots: ## Write screenshots of all pages to shots/
	@scripts/test.sh bundle build shots
