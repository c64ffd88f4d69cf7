#!/usr/bin/env bash
# vulnerabilities.sh PROGRAM VERSION: fail if the program links code that this version of Go's vulnerability database lists.
set -euo pipefail
program=${1:?want a program} version=${2:?want a version of golang.org/x/vulndb, or latest}

exceptions=(
  # The entry marks every version of GoBGP. Ours has the fix for its issue 3305: it validates no UPDATE that failed to parse.
  GO-2026-4736
)

# The database is a module, so the scan needs only the module proxy. Reading its folder is an undocumented feature of this
# version of govulncheck.
database=$(go mod download -json "golang.org/x/vulndb@$version" | jq -r '.Dir // error(.Error)')
report=$(go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -mode=binary -format=json -db "file://$database/data/osv" "$program")
found=$(jq -r '.finding | select(.trace[0].function) |
  "\(.osv) \(.trace[0].module) \(.trace[0].version), fixed in \(.fixed_version // "no version")"' <<<"$report" | sort -u)

status=0
for id in "${exceptions[@]}"; do
  if ! grep -q "^$id " <<<"$found"; then
    echo "vulnerabilities: the scan does not find $id: remove its exception from $0" >&2
    status=1
  fi
  found=$(sed "/^$id /d" <<<"$found")
done
if [ -n "$found" ]; then
  printf '%s\nvulnerabilities: %s links these: upgrade Go or the module\n' "$found" "$program" >&2
  status=1
fi
exit $status
