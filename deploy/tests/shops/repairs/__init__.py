"""Measures how many faults Opsdeck repairs, judged by real requests."""
