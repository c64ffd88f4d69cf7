package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/links"
)

// TestMain makes the test binary the program, if it is called by one of the program's names.
func TestMain(m *testing.M) {
	if strings.HasPrefix(filepath.Base(os.Args[0]), "ipvsadm") && !strings.HasSuffix(os.Args[0], ".test") {
		main()
	}
	os.Exit(m.Run())
}

// TestImports keeps the start quick: Go initializes each imported package, whether a command uses it or not.
func TestImports(t *testing.T) {
	allowed := []string{
		"github.com/drover-lvs/drover", "github.com/cilium/ebpf", "github.com/cloudflare/ipvs", "github.com/google/renameio/v2",
		"github.com/gopacket/gopacket", "github.com/mdlayher/genetlink", "github.com/mdlayher/netlink", "github.com/mdlayher/socket",
		"github.com/vishvananda/netlink", "github.com/vishvananda/netns", "go4.org/netipx",
		"golang.org/x/net", "golang.org/x/sync", "golang.org/x/sys", "golang.org/x/text",
	}

	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{.ImportPath}} {{with .Module}}{{.Path}}{{end}}").Output()
	if err != nil || !strings.Contains(string(out), " github.com/cilium/ebpf\n") {
		t.Fatalf("go list: %v\n%s", err, out)
	}

	for line := range strings.Lines(string(out)) {
		path, module, _ := strings.Cut(strings.TrimSpace(line), " ")
		if module != "" && !slices.Contains(allowed, module) || path == "net/http" || path == "crypto/tls" {
			t.Errorf("ipvsadm imports %s, which slows the start of each command", path)
		}
	}
}

// TestFindsDrover starts a sync daemon, with mocks of drover that fail with their own paths.
func TestFindsDrover(t *testing.T) {
	links.Enter(t)
	root := t.TempDir()
	sh := func(line string) string {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", line, os.Args[0])
		cmd.Env = append(os.Environ(), "R="+root, "DROVER_RUN="+root)
		out, _ := cmd.CombinedOutput() // the output has the reason
		return strings.ReplaceAll(string(out), root, "")
	}

	sh(`mkdir -p $R/sbin $R/lib/drover $R/bin $R/path; cp "$0" $R/lib/drover/ipvsadm; cd $R
		ln lib/drover/ipvsadm bin/; ln -s ../lib/drover/ipvsadm sbin/
		printf '#!/bin/sh\necho "$0 $1 $2" >&3\n' >path/drover; chmod +x path/drover`)

	for _, row := range []struct{ name, line, want string }{
		{"nowhere", "PATH= $R/sbin/ipvsadm", "start the backup sync daemon: the program drover is neither in /sbin nor in PATH\n"},
		{"in PATH", "PATH=$R/path $R/sbin/ipvsadm", "/path/drover sync daemon\n"},
		{"installed", "cp $R/path/drover $R/sbin; PATH=$R/path $R/sbin/ipvsadm", "/sbin/drover sync daemon\n"},
		{"built", "cp $R/path/drover $R/bin; PATH=$R/path $R/bin/ipvsadm", "/bin/drover sync daemon\n"},
	} {
		if got := sh(row.line + " --start-daemon backup --mcast-interface lo"); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// TestInstall checks that drover alone, as "drover deploy" installs it, replaces the small program of another version.
func TestInstall(t *testing.T) {
	const script = `mkdir man8; touch man8/drover.8 drover.bash drover.zsh drover.fish; echo big >big; echo small >small
		for small in small ''; do
			PROGRAM=big IPVSADM_PROGRAM=$small PAGES=. DESTDIR=. PREFIX=/usr "$0" drover drover-ipvsadm
			echo $(cat usr/sbin/drover usr/sbin/ipvsadm-save)
		done`

	install, err := filepath.Abs("../../deploy/install.sh")
	if err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script, install)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "big small\nbig big\n" {
		t.Errorf("drover and ipvsadm-save are (%v):\n%s", err, out)
	}
}
