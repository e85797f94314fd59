"""The table and the stand-ins of scripts/costs."""

import importlib
import math
import threading
import time
from pathlib import Path
from urllib.request import urlopen

import pytest


@pytest.fixture
def costs(monkeypatch):
    """Imports a module of the folder."""
    monkeypatch.syspath_prepend(Path(__file__).parents[1] / "costs")
    return importlib.import_module


def test_ratio_needs_two_real_figures(costs):
    measured = {"cpu": 30, "diagnoses": 1, "noticed": 40, "writes": 2}
    baseline = {"cpu": 50, "diagnoses": None, "noticed": math.inf, "writes": 0}
    lines = costs("report").table("run", measured, baseline).splitlines()[2:]
    assert [line.replace("|", " ").split() for line in lines] == [
        ["cpu", "30.0", "50.0", "60%"],
        ["diagnoses", "1.0", "unknown", "-"],
        ["noticed", "40.0", "timeout", "-"],
        ["writes", "2.0", "0.0", "-"],
    ]


def test_logs_have_background_errors_and_failures(costs):
    with costs("stand_in").StandIn(1) as api:
        api.noisy, api.failing = {"noisy"}, {"failing": ("app-0", time.time() - 3600)}
        threading.Thread(target=api.serve_forever, daemon=True).start()

        def errors(namespace):
            path = f"api/v1/namespaces/{namespace}/pods/app-0-a/log?tailLines=400"
            with urlopen(f"http://127.0.0.1:{api.server_port}/{path}", timeout=30) as response:
                return response.read().count(b"level=error")

        counts = [errors(namespace) for namespace in ("quiet", "noisy", "failing")]
        api.shutdown()
    assert counts == [0, 2, 320]
    assert api.requests == 3
