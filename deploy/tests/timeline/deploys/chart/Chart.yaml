apiVersion: v2
name: bikes
description: The programs of the bike rental, as its pipeline deploys them. pipeline.py has the values.
version: 1.0.0
