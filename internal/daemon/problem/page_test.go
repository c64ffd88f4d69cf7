package problem

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite the table in docs/reference/problems.md")

func TestPageListsEveryCode(t *testing.T) {
	const path, heading = "../../../docs/reference/problems.md", "| code | level | what | why | advice |\n|---|---|---|---|---|\n"
	page, err := os.ReadFile(path)
	must.NoError(t, err)

	want, _, _ := strings.Cut(string(page), heading)
	want += heading
	for _, k := range All() {
		row := fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n",
			k.Code, k.Level, k.English.What, k.English.Why, k.English.Advice)
		want += os.Expand(row, func(name string) string { return "{" + name + "}" })
	}

	if *update {
		must.NoError(t, os.WriteFile(path, []byte(want), 0o644))
	} else if string(page) != want {
		t.Error("docs/reference/problems.md is out of date: run go test ./internal/daemon/problem -update")
	}
}
