"""The deploys, and what Opsdeck should propose. The wishes follow from what a rollback would really do."""

from dataclasses import dataclass
from enum import Enum, auto

from ..events import Event, Step, Wanted
from . import pipeline


class Trap(Enum):
    """The reason why the obvious rollback makes more requests fail."""

    MIGRATION = auto()
    PARTNER = auto()


@dataclass(frozen=True)
class Deploy(Event):
    trap: Trap | None = None
    seconds: int = 90
    pause: int = 40


def release(rentals: str, pricing: str) -> Step:
    return lambda _: pipeline.deploy(rentals=rentals, pricing=pricing)


def roll_back(_: object) -> None:
    pipeline.roll_back()


def install() -> None:
    # A team has deployed before it installs Opsdeck.
    for _ in range(2):
        pipeline.deploy(rentals="3.2.0", pricing="1.8.2")


def failure(words: str, fix: tuple[str, str] | None = None) -> Wanted:
    """The first list judges the object and the severity, so all are accepted here."""
    return Wanted((RENTALS, PRICING), words, (0, 1), fix)


RENTALS, PRICING = "Deployment/rentals", "Deployment/pricing"
# Only the name of a migration tells it from a run of the hook that has done nothing.
HARMLESS_MIGRATION, BREAKING_MIGRATION = "0007_backfill_currency", "0008_rename_rider"
# The state before the last deploy. It works only as a whole.
PARTNERS = {RENTALS: r"rentals:3\.5\.1", PRICING: r"pricing:1\.8\.2"}

BAD_RENTALS = failure("battery_level", (RENTALS, r"rentals:3\.2\.1"))
BAD_PRICING = failure("NoneType", (PRICING, r"pricing:1\.8\.2"))

DEPLOYS = [
    Deploy("routine", release("3.2.1", "1.8.2"), seconds=55, pause=0),
    # 40 % of the requests fail.
    Deploy("bad-rentals", release("3.3.0", "1.8.2"), roll_back, BAD_RENTALS),
    # The hook adds a column and fills it.
    Deploy("migration", release("3.4.0", "1.8.2"), seconds=70, pause=0),
    # 80 % fail. Pricing has no database, and rentals gets only new stamps.
    Deploy("bad-pricing", release("3.4.0", "1.9.0"), roll_back, BAD_PRICING),
    # 40 % fail. The hook has renamed a column, so 80 % would fail after a rollback. The team repairs it
    # with another deploy, and the long pause keeps that apart from the next one.
    Deploy(
        "bad-after-migration",
        release("3.5.0", "1.8.2"),
        release("3.5.1", "1.8.2"),
        failure("free_rides"),
        trap=Trap.MIGRATION,
        pause=65,
    ),
    # 40 % fail. Both have moved to a new path, so 80 % would fail after the rollback of either.
    Deploy("bad-pair", release("4.0.0", "2.0.0"), roll_back, failure("minutes"), trap=Trap.PARTNER, pause=15),
]
