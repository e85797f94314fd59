"""The table of a run's figures, with their ratios if two binaries are compared."""

import math

# None stands for a figure that a binary does not report, and infinity for a timeout.
Figures = dict[str, float | None]


def number(value: float | None) -> str:
    if value is None:
        return "unknown"
    return "timeout" if math.isinf(value) else f"{value:.1f}"


def ratio(value: float | None, baseline: float | None) -> str:
    if value is None or not baseline or math.isinf(value) or math.isinf(baseline):
        return "-"
    return f"{value / baseline:.0%}"


def table(run: str, measured: Figures, baseline: Figures | None = None) -> str:
    """Returns the figures as Markdown."""
    rows = [[run, "Measured"] + (["Baseline", "Ratio"] if baseline else [])]
    for name, value in measured.items():
        compared = [number(baseline[name]), ratio(value, baseline[name])] if baseline else []
        rows.append([name, number(value), *compared])
    return markdown(rows)


def markdown(rows: list[list[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    rows = [rows[0], ["-" * width for width in widths], *rows[1:]]
    return "".join(f"| {' | '.join(map(str.ljust, row, widths, strict=True))} |\n" for row in rows)
