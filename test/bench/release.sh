#!/bin/sh
# Prints the path of the first release's drover, which the benchmarks compare with. Builds it from git's history the
# first time.
set -eu
release=a01042e
cd "$(dirname "$0")/../.."
program=$PWD/bin/drover-$release

if [ ! -x "$program" ]; then
	if ! git cat-file -e $release 2>/dev/null; then
		echo "commit $release is not in git's history: run git fetch --unshallow" >&2
		exit 1
	fi
	source=$(mktemp -d)
	trap 'rm -rf "$source"' EXIT
	git archive $release go.mod go.sum cmd internal | tar x -C "$source"
	CGO_ENABLED=0 go build -C "$source" -trimpath -ldflags="-s -w" -o "$program" ./cmd/drover
fi
echo "$program"
