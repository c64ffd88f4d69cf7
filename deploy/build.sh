#!/usr/bin/env bash
# build.sh ARCH FOLDER: build drover and ipvsadm as the packages, the archives and the image have them.
#
# The programs depend only on the commit, its tags and the version of Go. The builder's own settings for Go do not count.
set -euo pipefail
arch=$1 folder=$(realpath -m "$2")
cd "$(dirname "$0")/.."

# An empty variable would leave what "go env -w" has set.
export CGO_ENABLED=0 GOOS=linux GOARCH=$arch GOAMD64=v1 GOARM64=v8.0 GOFLAGS=-trimpath GOWORK=off
go build -ldflags=-s -o "$folder/" ./cmd/...
