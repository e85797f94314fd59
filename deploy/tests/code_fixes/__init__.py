"""Coding agents on a real node, with a real Gitea and a scripted model: `scripts/test.sh embed code_fixes`."""
