"""Scenarios that share one release, each in its own namespaces, so that their waits overlap."""
