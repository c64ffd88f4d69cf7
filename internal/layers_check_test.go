package internal_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A goPackage is what `go list -json` tells. Imports are those of the program, not of its tests: a
// test may stand on anything that imports what it tests.
type goPackage struct {
	ImportPath string
	Imports    []string
}

func TestLayers(t *testing.T) {
	packages := listPackages(t)
	for _, known := range []string{module + "/cmd/drover", module + "/internal/lvs"} {
		if !slices.ContainsFunc(packages, func(p goPackage) bool { return p.ImportPath == known }) {
			t.Errorf("go list does not show %s: this test reads its output wrongly", known)
		}
	}

	for _, fault := range faults(packages) {
		t.Error(fault)
	}
}

// listPackages reads every package of the module. One that does not build is listed all the same:
// that is for the compiler to tell.
func listPackages(t *testing.T) []goPackage {
	t.Helper()

	output, err := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Imports", module+"/...").Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		t.Fatalf("go list: %v: %s", err, exit.Stderr)
	}
	if err != nil {
		t.Fatalf("go list: %v", err)
	}

	var packages []goPackage
	for decoder := json.NewDecoder(strings.NewReader(string(output))); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages
		} else if err != nil {
			t.Fatalf("go list: %v", err)
		}

		packages = append(packages, p)
	}
}

// faults returns a line for every import that breaks the layers, and for every package without one.
func faults(packages []goPackage) []string {
	var found []string
	for _, p := range packages {
		at, fault := place(p.ImportPath)
		if fault != "" {
			found = append(found, fault)
			continue
		}

		for _, imported := range p.Imports {
			if fault := checkImport(p.ImportPath, at, imported); fault != "" {
				found = append(found, fault)
			}
		}
	}

	return found
}

// place returns the layer of one of our packages: its index in layers, or len(layers) for programs and
// tests, which stand on top. A package in a folder of a layer belongs to the layer.
func place(path string) (at int, fault string) {
	folder, rest, _ := strings.Cut(strings.TrimPrefix(path, module+"/"), "/")
	switch {
	case folder == "cmd" || folder == "test" || path == module+"/internal":
		return len(layers), ""
	case path == module+"/deploy": // only embeds files
		return 0, ""
	case folder != "internal":
		return 0, fmt.Sprintf("%s: packages belong under internal, cmd or test", path)
	}

	for name := rest; name != "."; name = filepath.Dir(name) {
		at = slices.IndexFunc(layers, func(l layer) bool { return l.name == name })
		if at >= 0 && (name == rest || !hasMembers(name)) {
			return at, ""
		}
	}

	return 0, fmt.Sprintf("%s has no layer: add %q in its place to layers in internal/layers_test.go and to docs/ARCHITECTURE.md",
		path, rest)
}

// hasMembers reports whether layers are listed below the folder. Each new package there needs a layer of its own.
func hasMembers(folder string) bool {
	return slices.ContainsFunc(layers, func(l layer) bool { return strings.HasPrefix(l.name, folder+"/") })
}

func checkImport(importer string, at int, imported string) (fault string) {
	if !strings.HasPrefix(imported, module+"/") {
		return ""
	}

	below, fault := place(imported)
	switch {
	case fault != "":
		return "" // told where that package is listed itself
	case strings.HasPrefix(importer, module+"/test/") && strings.HasPrefix(imported, module+"/test/"): // tests share helpers
		return ""
	case below == len(layers):
		return fmt.Sprintf("%s imports %s: nothing imports a program or a test", importer, imported)
	case at == len(layers), at == below:
		return ""
	case below > at:
		return fmt.Sprintf("%s imports %s, which comes after it in the layers", importer, imported)
	case slices.Contains([]string{"text/lazy", "text/input", "text/units", "text/glob", "text/walltime", "text/shell", "config/syntax"}, layers[below].name): // every reader of typed text uses them
		return ""
	case !slices.Equal(layers[at].uses, above) && !slices.Contains(layers[at].uses, layers[below].name):
		return fmt.Sprintf("%s imports %s: layer %s may use only %v of ours", importer, imported, layers[at].name, layers[at].uses)
	}

	return ""
}

func TestFaults(t *testing.T) {
	const in = module + "/internal/"
	for _, row := range []struct {
		name, importer string
		imports        []string
		want           []string
	}{
		{"the standard library", in + "lvs", []string{"fmt"}, nil},
		{"a layer before it", in + "datapath", []string{in + "lvs", in + "lvs/schedule"}, nil},
		{"its own layer", in + "agent/backup/tree", []string{in + "agent/backup/tool"}, nil},
		{"a later layer of its group", in + "datapath/pins", []string{in + "datapath"}, []string{
			in + "datapath/pins imports " + in + "datapath, which comes after it in the layers",
		}},
		{"a new member of a group", in + "datapath/probe", nil, []string{
			in + `datapath/probe has no layer: add "datapath/probe" in its place to layers in internal/layers_test.go and to docs/ARCHITECTURE.md`,
		}},
		{"a program", module + "/cmd/drover", []string{in + "lab", in + "lvs/ipvsadm"}, nil},
		{"a test", module + "/test/kernel", []string{in + "lab", in + "datapath"}, nil},
		{"a layer after it", in + "lvs", []string{in + "lvs/ipvsadm"}, []string{
			"github.com/drover-lvs/drover/internal/lvs imports github.com/drover-lvs/drover/internal/lvs/ipvsadm, which comes after it in the layers",
		}},
		{"a layer that it does not use", in + "net/vrrp", []string{in + "lvs"}, []string{
			"github.com/drover-lvs/drover/internal/net/vrrp imports github.com/drover-lvs/drover/internal/lvs: layer net/vrrp may use only [text/charset sys/sleep sys/loop] of ours",
		}},
		{"a folder of such a layer", in + "lab", []string{in + "lvs/schedule/hash"}, []string{
			"github.com/drover-lvs/drover/internal/lab imports github.com/drover-lvs/drover/internal/lvs/schedule/hash: layer lab may use only [sys/ethtool sys/atomicfile sys/sleep sys/namespace sys/process sys/rtnl sys/sysctl lvs net/syncdaemon net/trust datapath/pins datapath agent/realserver] of ours",
		}},
		{"a program from below", in + "lab", []string{module + "/cmd/drover"}, []string{
			"github.com/drover-lvs/drover/internal/lab imports github.com/drover-lvs/drover/cmd/drover: nothing imports a program or a test",
		}},
		{"no layer", in + "util", []string{in + "lvs"}, []string{
			`github.com/drover-lvs/drover/internal/util has no layer: add "util" in its place to layers in internal/layers_test.go and to docs/ARCHITECTURE.md`,
		}},
		{"another folder", module + "/pkg/lvs", nil, []string{
			"github.com/drover-lvs/drover/pkg/lvs: packages belong under internal, cmd or test",
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := faults([]goPackage{{row.importer, row.imports}})
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("faults (-want +got):\n%s", diff)
			}
		})
	}
}

// TestLayersAreInOrder holds the list against itself: a layer uses only what is listed before it.
func TestLayersAreInOrder(t *testing.T) {
	seen := map[string]bool{}
	lastGroup := 0
	for _, l := range layers {
		folder, _, _ := strings.Cut(l.name, "/")
		group := slices.Index(groups, folder)
		if group < lastGroup {
			t.Errorf("layer %s is in no group, or follows a layer of the later group %s", l.name, groups[lastGroup])
		}

		lastGroup = max(lastGroup, group)
		for _, used := range l.uses {
			if used != above[0] && !seen[used] {
				t.Errorf("layer %s uses %s, which is not before it", l.name, used)
			}
		}

		if seen[l.name] {
			t.Errorf("layer %s is listed twice", l.name)
		}

		seen[l.name] = true
	}
}

// TestPartsStandAlone: only package director and the commands import a part of the director. Any other package that
// needs a part declares an interface.
func TestPartsStandAlone(t *testing.T) {
	const in = module + "/internal/"
	list, err := os.ReadFile("director/parts.go")
	if err != nil {
		t.Fatal(err)
	}

	var parts []string
	for _, line := range regexp.MustCompile(`daemon\.Add\w*\(d, (?:"[^"]+", )?(\w+)\.`).FindAllSubmatch(list, -1) {
		parts = append(parts, in+"director/"+string(line[1]))
	}

	if !slices.Contains(parts, in+"director/failover") || !slices.Contains(parts, in+"director/monitor") {
		t.Fatalf("found the parts %q: this test misreads director/parts.go", parts)
	}

	for _, p := range listPackages(t) {
		isCommand := strings.HasPrefix(p.ImportPath+"/", in+"cli/")
		if !strings.HasPrefix(p.ImportPath, in) || p.ImportPath == in+"director" || isCommand {
			continue
		}

		for _, imported := range p.Imports {
			if slices.Contains(parts, imported) {
				t.Errorf("%s imports the part %s: declare an interface, or move the values to package status", p.ImportPath, imported)
			}
		}
	}
}
