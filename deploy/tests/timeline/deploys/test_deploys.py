"""Judges Opsdeck's proposals amid the routine of a pipeline, whose traces must neither hide a danger nor feign one."""

from helpers import reset_cluster

from ..bikes import running_bikes
from ..events import Event
from ..opsdeck import Opsdeck
from ..play import play, save
from ..stand_ins import Pager
from .events import DEPLOYS, install
from .judge import judge
from .on_call import OnCall
from .table import table

MIN_RIGHT_DEPLOYS = 6
BASELINE = Event("before-deploys", lambda _: None, seconds=30, pause=0)
# The proof of an approved fix must end before the next deploy, which would disturb it.
SHORT_PROOF = "remediation.soakTime=15s"


def test_deploys_go_as_wanted(tmp_path):
    reset_cluster()
    with Pager() as pager, running_bikes(tmp_path, install) as bikes:
        opsdeck = Opsdeck(pager, SHORT_PROOF)
        on_call = OnCall(opsdeck)
        events = [BASELINE, *map(on_call.attend, DEPLOYS)]
        try:
            baseline, *records = [play(*it, bikes, opsdeck, pager) for it in enumerate(events)]
        finally:
            save("deploys-server.log", opsdeck.release.logs())
    # An alarm before the first deploy counts against that deploy.
    records[0].sightings[:0] = baseline.sightings
    records[0].pages[:0] = baseline.pages
    verdicts = [judge(record, opsdeck.incidents, record.event.name in on_call.repaired) for record in records]
    result = table(verdicts)
    print(f"\n{result}")
    save("deploys-table.txt", result)
    assert [record.event.name for record in records if not record.has_happened_as_planned] == []
    assert sum(not verdict.misses for verdict in verdicts) >= MIN_RIGHT_DEPLOYS
