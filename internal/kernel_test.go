package internal_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// newerThan418 lists what we use of x/sys/unix and Linux 4.18 lacks, with the files that cope without it.
var newerThan418 = map[string][]string{
	"Openat2":               {"agent/filesync/disk/root.go"},
	"OpenHow":               {"agent/filesync/disk/root.go"},
	"RESOLVE_BENEATH":       {"agent/filesync/disk/root.go"},
	"RESOLVE_NO_SYMLINKS":   {"agent/filesync/disk/root.go"},
	"STATX_ATTR_MOUNT_ROOT": {"agent/filesync/disk/mounts.go"},
	"BPF_F_XDP_HAS_FRAGS":   {"agent/realserver/fallback.go"},
	"PidfdOpen":             {"director/failover/processes.go", "sys/process/process.go"},
	"PidfdSendSignal":       {"sys/process/process.go"},
	"SO_NETNS_COOKIE":       {"sys/namespace/namespace.go"},
}

// timeless matches the names that need no entry: errors, signals, sizes, and the bits of a file's mode.
var timeless = regexp.MustCompile(`^(E[A-Z0-9]+|SIG[A-Z0-9]+|Sizeof\w+|S_I[A-Z]+|\w+_MAGIC)$`)

// TestKernelInterfaces fails on a system call, flag or option that nobody has checked against Linux
// 4.18. It leaves out the BPF data path, which probes the kernel before it loads.
func TestKernelInterfaces(t *testing.T) {
	const list = "testdata/linux-4.18.txt"
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatal(err)
	}

	old := strings.Fields(string(text))
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "datapath/") {
			return err
		}

		names, err := kernelNames(path)
		for _, name := range names {
			if !timeless.MatchString(name) && !slices.Contains(old, name) && !slices.Contains(newerThan418[name], path) {
				t.Errorf("%s uses %s. If Linux 4.18 has it, add it to internal/%s. "+
					"If not, write a fallback, and add it to newerThan418 and docs/kernels.md.", path, name, list)
			}
		}

		return err
	}

	for _, folder := range []string{".", "../cmd"} {
		if err := filepath.WalkDir(folder, visit); err != nil {
			t.Error(err)
		}
	}
}

// kernelNames returns the names that a file uses of the packages unix and syscall.
func kernelNames(path string) (names []string, err error) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			if x, ok := s.X.(*ast.Ident); ok && (x.Name == "unix" || x.Name == "syscall") {
				names = append(names, s.Sel.Name)
			}
		}
		return true
	})

	slices.Sort(names)
	return slices.Compact(names), nil
}
