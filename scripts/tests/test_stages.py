import re
import subprocess

import pytest
from conftest import ROOT

COMMIT = "git add . && git -c user.name=test -c user.email=test@example.com commit -qm test"
RESUME = "scripts/test.sh --resume format build +e2e rust slow_rust"
ALL = ["build", "e2e", "format", "rust", "slow_rust"]


@pytest.fixture
def clone(machine):
    machine.write("src/lib.rs", "")
    machine.write("docs/how-to/verify.md", "")
    assert machine.run(f"git init -q && {COMMIT}").returncode == 0
    return machine


def test_summary_names_skipped_stage(machine):
    machine.remove("chromium")
    result = machine.run("make test SKIP_STAGES=e2e")
    assert result.returncode == 0
    assert result.stdout.endswith("SKIPPED: e2e\n")
    assert "e2e" not in machine.stages_run()


@pytest.mark.parametrize(
    ("variables", "message"),
    [
        ("SKIP_STAGES=browser", "unknown stage browser"),
        ("SKIP_STAGES=build", "build cannot be skipped"),
        ("SKIP_STAGES=e2e CI=true", "e2e cannot be skipped"),
    ],
)
def test_wrong_skip_is_refused(machine, variables, message):
    result = machine.run(f"make test {variables}")
    assert result.returncode != 0
    assert message in result.stdout


@pytest.mark.parametrize("stage", ["e2e", "rust"])
@pytest.mark.parametrize("action", ["false; true", "exit 0", "kill $BASHPID; sleep 1", 'echo >"$log/$stage.log"'])
def test_unfinished_stage_fails_the_run(machine, stage, action):
    result = machine.run("scripts/test.sh +e2e rust", **{f"DO_{stage}": action})
    assert result.returncode != 0
    assert stage in result.stdout.split("STILL OPEN:")[1]


def test_filter_without_browser_test_fails(machine):
    result = machine.run("make test ARGS=--list", DO_e2e='echo "Total: 9 tests" >"$log/$stage.log"')
    assert result.returncode != 0
    assert "e2e has run no test" in result.stdout


@pytest.mark.parametrize(("second", "passes"), [(0, False), (1, True)])
def test_filter_must_select_some_rust_test(machine, second, passes):
    report = 'echo "test result: ok. {} passed; 0 failed" >"$log/$stage.log"'
    machine.install("conda")
    result = machine.run(
        "scripts/test.sh cluster slow_cluster",
        ARGS="watches",
        DO_cluster=report.format(0),
        DO_slow_cluster=report.format(second),
    )
    assert (result.returncode == 0) == passes, result.stdout


def test_summary_names_chosen_binary(machine):
    assert machine.run("make test-e2e", OPSDECK_BIN="/old").stdout.endswith("with OPSDECK_BIN=/old\n")


def test_failures_of_both_lanes_are_shown(machine):
    fail_later = 'while kill -0 "$background" 2>/dev/null; do sleep 0.1; done; false'
    result = machine.run("scripts/test.sh +e2e rust", DO_e2e="echo the reason; false", DO_rust=fail_later)
    for text in ["the reason", "e2e FAILED", "rust FAILED"]:
        assert text in result.stdout


def test_sigterm_stops_the_running_stage(machine):
    # The run ends only when no process holds its output.
    result = machine.run("scripts/test.sh rust", DO_rust="bash -c 'kill $PPID; exec sleep 1000'")
    assert "INTERRUPTED" in result.stdout


def test_stages_get_physical_absolute_paths(machine):
    result = machine.run(
        "ln -s checkout ../link && cd ../link && scripts/test.sh rust",
        CARGO_TARGET_DIR="out",
        DO_rust='echo "$ROOT $TARGET $CARGO_BUILD_TARGET_DIR"',
    )
    root = machine.checkout.resolve()
    assert f"{root} {root}/out {root}/out\n" in result.stdout


def test_concurrent_run_is_refused(machine):
    result = machine.run("scripts/test.sh format rust", DO_rust="scripts/test.sh e2e || true")
    assert result.returncode == 0
    assert "is running tests in this checkout" in result.stdout
    assert machine.stages_run() == ["format", "rust"]


def test_killed_run_can_be_resumed(clone):
    clone.run("make test-all STAGES=format,rust", DO_rust="kill -KILL $$")
    clone.stages_run()
    assert clone.run("make test-all STAGES=format,rust").returncode == 0
    assert clone.stages_run() == ["embed", "rust"]
    assert "Passed on this tree: format rust\n" in clone.run("make test-status").stdout


def test_second_call_runs_what_is_left(clone):
    assert clone.run(RESUME, DO_e2e="false").returncode != 0
    clone.stages_run()
    status = clone.run(RESUME.replace("--resume", "--status"))
    assert status.returncode == 1
    assert "Passed on this tree: format rust" in status.stdout
    assert "Still open: e2e" in status.stdout
    assert clone.stages_run() == []

    assert clone.run(RESUME).returncode == 0
    # The failure in the background can come before or after this stage.
    assert set(clone.stages_run()) - {"slow_rust"} == {"build", "e2e"}
    assert "Still open: none" in clone.run(RESUME).stdout
    assert clone.stages_run() == []


@pytest.mark.parametrize(
    ("change", "repeated"),
    [
        ("echo new >src/lib.rs", ALL),
        ("echo new >'src/nëw file.rs'", ALL),
        ("rm src/lib.rs", ALL),
        ("mv src/lib.rs src/main.rs", ALL),
        ("echo new >README.md", ["build", "rust"]),
        ("echo new >docs/how-to/verify.md", ["build", "rust", "slow_rust"]),
        (f"touch src/lib.rs target/new && {COMMIT} --allow-empty", []),
    ],
)
def test_change_repeats_the_stages_that_read_it(clone, change, repeated):
    clone.run(RESUME)
    assert clone.stages_run() == ALL
    assert clone.run(f"{change} && {RESUME}").returncode == 0
    assert clone.stages_run() == repeated


@pytest.mark.parametrize("setting", ["ARGS=one", "OPSDECK_FAULTS=one", "OPSDECK_BIN=Makefile", "SKIP_STAGES=rust"])
def test_partial_run_leaves_stage_open(clone, setting):
    assert clone.run(f"{setting} scripts/test.sh --resume rust").returncode == 0
    assert "Still open: rust" in clone.run("scripts/test.sh --status rust").stdout


@pytest.mark.parametrize("file", ["src/lib.rs", "docs/how-to/verify.md"])
def test_edit_during_run_counts_for_no_tree(clone, file):
    result = clone.run("scripts/test.sh --resume rust", DO_rust=f"echo new >{file}")
    assert result.returncode != 0
    assert result.stdout.endswith("STILL OPEN: rust\n")
    assert "Still open: rust" in clone.run("git checkout . && scripts/test.sh --status rust").stdout


@pytest.mark.parametrize("file", ["src/lib.rs", "docs/how-to/verify.md"])
def test_undone_edit_counts_as_no_pass(clone, file):
    undo = f'until [ {file} -nt "$lock" ]; do echo new >{file}; done; git checkout -q .'
    assert clone.run("scripts/test.sh --resume rust", DO_rust=undo).returncode != 0
    assert "Still open: rust" in clone.run("scripts/test.sh --status rust").stdout


def test_edit_during_build_stops_the_run(clone):
    result = clone.run("scripts/test.sh --resume build rust", DO_build="echo new >src/lib.rs", DO_rust="git checkout .")
    assert "the code has changed during the stage build" in result.stdout
    assert clone.stages_run() == ["build"]


def test_make_test_all_has_every_stage(clone):
    known = clone.run("source scripts/stages.sh; for f in $(compgen -A function); do tools_of $f >~/x && echo $f; done")
    listed = re.search("Still open:(.*)", clone.run("make test-status").stdout)[1]
    # `real_node` includes the tutorial, and `all_e2e` is `e2e` with `slow_e2e`.
    unlisted = set(known.stdout.split()) - set(listed.split())
    assert unlisted == {"all_e2e", "build", "bundle", "embed", "shots", "tutorial"}


@pytest.mark.parametrize(
    ("stage", "sources"),
    [
        ("alerting", "crates/system-tests/tests/cluster/alerting"),
        ("cluster", "crates/system-tests :!*/alerting/*"),
        ("shops", "deploy/tests/shops"),
        ("timeline", "deploy/tests/timeline"),
        ("real_node", "deploy/tests :!*/shops/* :!*/timeline/*"),
        ("e2e", "end2end/tests contract conformance"),
    ],
)
def test_stage_lists_the_pages_that_it_reads(bare, stage, sources):
    search = ["git", "grep", "--no-index", "-IhoE", r'(docs|developers)/[a-z/-]+\.md"', "--"]
    found = subprocess.run([*search, *sources.split()], cwd=ROOT, capture_output=True, text=True)
    assert not found.stderr
    listed = bare.run(f"source scripts/stages.sh; docs_of {stage}").stdout.split()
    assert set(found.stdout.replace('"', "").split()) <= set(listed)
