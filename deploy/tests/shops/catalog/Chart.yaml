apiVersion: v2
name: catalog
description: The application whose upgrades test_verify.py judges.
version: 1.0.0
