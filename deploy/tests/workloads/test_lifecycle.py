"""Awaits the scenario that has run beside the other tests."""


def test_incidents_follow_failures_and_fixes(incident_lifecycle):
    incident_lifecycle.get()
