import re

import pytest
from conftest import ROOT


def problems(result):
    """Returns the entries of the message that have a remedy."""
    return re.findall(r"^- (.*)\n    \S", result.stdout, re.MULTILINE)


@pytest.mark.parametrize(
    ("command", "names"),
    [
        ("make run", ["C compiler", "curl", "Rust", "Node.js"]),
        ("make test", ["C compiler", "curl", "Rust", "python3", "Node.js", "Chromium", "openssl", "prlimit"]),
    ],
)
def test_one_message_lists_everything(bare, command, names):
    result = bare.run(command)
    assert result.returncode != 0
    for name, problem in zip(names, problems(result), strict=True):
        assert name in problem
    assert not (bare.checkout / "target").exists()


def test_make_test_needs_no_conda_or_root(machine):
    assert machine.run("make test").returncode == 0
    assert {"e2e", "rust"} < set(machine.stages_run())


def test_missing_browser_stops_all_without_sudo(machine):
    machine.remove("chromium")
    for name in ["sudo", "apt-get"]:
        machine.install(name, f"echo {name} >>~/started")
    result = machine.run("make test")
    assert result.returncode != 0
    assert problems(result) == ["Chromium or Chrome is not installed, or does not start."]
    assert machine.stages_run() == []


def test_check_starts_no_download_of_rust(machine):
    machine.install("rustup", '[ "$*" = "toolchain list" ] && echo stable || echo download >>~/started')
    for name in ["cargo", "rustc"]:
        machine.remove(name)
        (machine.bin / name).symlink_to("rustup")
    assert machine.run("scripts/prerequisites.sh lint_rust").returncode == 0
    assert machine.stages_run() == []


def test_browser_of_playwright_is_found(machine):
    folder = machine.home / ".cache/ms-playwright/chromium_headless_shell-1/chrome-headless-shell-linux64"
    folder.mkdir(parents=True)
    (machine.bin / "chromium").rename(folder / "chrome-headless-shell")
    assert machine.run("scripts/prerequisites.sh browser").returncode == 0


def test_broken_browser_hides_no_working_one(machine):
    machine.install("chromium", "exit 1")
    machine.install("google-chrome")
    assert machine.run("source scripts/env.sh; find_chromium").stdout == f"{machine.bin}/google-chrome\n"


def test_old_selected_toolchain_names_its_variable(machine):
    machine.install("rustc", "echo rustc 1.80.0")
    assert "export RUSTUP_TOOLCHAIN=" in machine.run("make run", RUSTUP_TOOLCHAIN="1.80.0").stdout


def test_missing_temporary_folder_is_named(machine):
    assert problems(machine.run("make test", TMPDIR="/dev/null/x"))[0].startswith("The temporary folder /dev/null/x")


@pytest.mark.parametrize(
    ("program", "script", "problem"),
    [
        ("node", "echo v25.9.0", "Found: v25.9.0"),
        ("python3", "echo Python 3.9.18", "Found: Python 3.9.18"),
        ("python3", '[ "$1" = --version ] && echo Python 3.15.1', "has no pip"),
        ("rustc", "echo rustc 1.63.0", "Found: 1.63.0"),
        ("cc", "exit 1", "No C compiler"),
        ("chromium", "exit 127", "does not start"),
    ],
)
def test_unusable_program_is_named(machine, program, script, problem):
    machine.install(program, script)
    [found] = problems(machine.run("make test"))
    assert problem in found


def test_oldest_nodejs_is_accepted(machine):
    machine.install("node", "echo v26.0.0")
    assert machine.run("scripts/prerequisites.sh lint_js").returncode == 0


@pytest.mark.parametrize("command", ["make run", "make test"])
def test_unwritable_home_names_the_variables(machine, command):
    result = machine.run(command, HOME="/dev/null")
    for variable in ["XDG_CACHE_HOME", "CARGO_HOME", "npm_config_cache"]:
        assert f"export {variable}=" in result.stdout


def test_existing_build_needs_less_disk(machine):
    machine.set_free_gb(2)
    [problem] = problems(machine.run("make test"))
    assert "of free disk space, and has 2048 MB" in problem
    machine.install("du", f"echo {50 * 1024 * 1024}")
    assert machine.run("make test").returncode == 0


@pytest.mark.parametrize("command", ["make test SKIP_STAGES=rust", "make test-e2e"])
def test_build_alone_needs_disk(machine, command):
    machine.set_free_gb(2)
    [problem] = problems(machine.run(command))
    assert "of free disk space" in problem


def test_stage_does_not_check_disk_again(machine):
    machine.set_free_gb(2)
    assert machine.run("source scripts/stages.sh; scripts/prerequisites.sh $(tools_of rust)").returncode == 0


def test_each_group_of_tools_has_checks(machine):
    groups = re.findall(r"^for_(\w+)\(\)", (ROOT / "scripts/tools.sh").read_text(), re.MULTILINE)
    assert "Some stages need root." in problems(machine.run(f"scripts/prerequisites.sh {' '.join(groups)}"))
