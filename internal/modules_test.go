package internal_test

import (
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite testdata/modules.txt")

// TestLinkedModules makes a library that joins a program show in the review.
func TestLinkedModules(t *testing.T) {
	t.Parallel()
	const file = "testdata/modules.txt"

	var got []string
	for _, program := range []string{"drover", "ipvsadm"} {
		for _, path := range linkedModules(t, program) {
			got = append(got, program+" "+path+"\n")
		}
	}

	if *update {
		must.NoError(t, os.WriteFile(file, []byte(strings.Join(got, "")), 0o644))
	}

	want := slices.Collect(strings.Lines(readText(t, "internal/"+file)))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the programs link other modules (-want +got):\n%s\n"+
			"If that is meant, run: go test ./internal -run TestLinkedModules -update", diff)
	}
}

// linkedModules returns the libraries of a program, as the packages build it for any architecture.
func linkedModules(t *testing.T, program string) []string {
	t.Helper()
	const format = "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}"

	var paths []string
	for _, arch := range []string{"amd64", "arm64"} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format, module+"/cmd/"+program)
		list.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
		list.Stderr = t.Output()

		output, err := list.Output()
		must.NoError(t, err)
		paths = append(paths, strings.Fields(string(output))...)
	}

	slices.Sort(paths)
	return slices.Compact(paths)
}
