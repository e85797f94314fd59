"""Judges Opsdeck by events that follow each other in one application, so that each leaves traces for the next."""

from helpers import reset_cluster

from .bikes import running_bikes
from .events import BAD_RELEASE, EVENTS, Event
from .judge import judge
from .opsdeck import Opsdeck
from .play import play, save
from .stand_ins import Pager
from .table import table

MIN_RIGHT = 7
BASELINE = Event("baseline", lambda _: None, seconds=60, pause=0)


def test_events_go_as_wanted(tmp_path):
    reset_cluster()
    with Pager() as pager, running_bikes(tmp_path) as bikes:
        opsdeck = Opsdeck(pager)
        try:
            baseline, *records = [play(*it, bikes, opsdeck, pager) for it in enumerate([BASELINE, *EVENTS])]
        finally:
            save("server.log", opsdeck.release.logs())
    # An alarm before the first event counts against that event.
    records[0].sightings[:0] = baseline.sightings
    records[0].pages[:0] = baseline.pages
    verdicts = [judge(record, opsdeck.incidents) for record in records]
    result = table(verdicts, opsdeck)
    print(f"\n{result}")
    save("table.txt", result)
    assert [record.event.name for record in records if not record.has_happened_as_planned] == []
    # A rollback must return to the healthy release before the bad one, also if that is deployed again.
    releases = [verdict for verdict in verdicts if verdict.record.event.wanted is BAD_RELEASE]
    assert [set(verdict.proposals) for verdict in releases] == [{"right"}, {"right"}]
    assert sum(not verdict.misses for verdict in verdicts) >= MIN_RIGHT
