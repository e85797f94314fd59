"""The release workflow runs only for a tag, so these tests read it for what actionlint cannot know."""

from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[2]
JOBS = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_text())["jobs"]
BUILDS = [name for name, job in JOBS.items() if "strategy" in job]
# See developers/figures.md. The slowest runner can need three times as long.
BUILD_CPU_MINUTES = 64
# GitHub ends a job on its runners after six hours.
MAX_JOB_MINUTES = 360


@pytest.mark.parametrize("name", BUILDS)
def test_build_has_time_on_slow_runner(name):
    assert 3 * BUILD_CPU_MINUTES <= JOBS[name]["timeout-minutes"] <= MAX_JOB_MINUTES


@pytest.mark.parametrize("name", BUILDS)
def test_failed_build_cancels_no_other(name):
    assert JOBS[name]["strategy"].get("fail-fast") is False


def test_publishing_waits_for_all_builds():
    assert sorted(JOBS["publish"]["needs"]) == sorted(BUILDS)


def test_repeated_job_replaces_its_uploads():
    lines = [line for job in JOBS.values() for step in job.get("steps", []) for line in step.get("run", "").split("\n")]
    uploads = [line for line in lines if "gh release upload" in line]
    assert uploads
    assert [line for line in uploads if "--clobber" not in line] == []
