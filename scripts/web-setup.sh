#!/usr/bin/env bash
# web-setup.sh: install the page's tools from package-lock.json, unless they are there.
set -euo pipefail
cd "$(dirname "$0")/../web"

if ! cmp -s package-lock.json node_modules/.installed; then
  npm ci --loglevel=error
  cp package-lock.json node_modules/.installed
fi
