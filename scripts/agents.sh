#!/usr/bin/env bash
# Tests the MCP server with the official Python client, over HTTP and standard input.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"
# shellcheck source=scripts/server.sh
source "$ROOT/scripts/server.sh"

start_server preview
PYTHONPATH=$(python_packages contract/agents-requirements.txt) python3 contract/agents.py "$address" "$bin"
