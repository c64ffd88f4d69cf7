package backup

import (
	"context"
	"flag"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

const address = "192.0.2.1"

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "4") // the tests wait more than they work; the command line overrides it
	os.Exit(links.Apart(m, address+"/24"))
}

// shared is a folder with drover, an empty data directory, and an ssh that reads none of the machine's configuration.
var shared = sync.OnceValues(func() (string, error) {
	folder, err := os.MkdirTemp("", "")
	if err != nil {
		return "", err
	}
	if err := database.UseMySQL(); err != nil {
		return "", err
	}

	ssh, err := exec.LookPath("ssh")
	if err == nil {
		err = os.WriteFile(folder+"/ssh", []byte("#!/bin/sh\nexec "+ssh+" -F none -oGlobalKnownHostsFile=none \"$@\"\n"), 0o755)
	}
	if err != nil {
		return "", err
	}
	if err := binary.Install(folder + "/drover"); err != nil {
		return "", err
	}

	return folder, database.Install(context.Background(), folder+"/data")
})

func sharedPath(t *testing.T, name string) string {
	t.Helper()
	folder, err := shared()
	must.NoError(t, err)
	return filepath.Join(folder, name)
}

var ports atomic.Uint32

func freePort() netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr(address), uint16(2000+ports.Add(1)))
}

func same[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("%s (-want +got):\n%.3000s", what, diff)
	}
}

// says checks that an output has some texts, however its lines are wrapped.
func says(t *testing.T, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			t.Fatalf("want %q in:\n%s", text, output)
		}
	}
}

// mark returns the current second for --to, and waits until it is over.
func mark() string {
	now := time.Now()
	time.Sleep(time.Until(now.Truncate(time.Second).Add(time.Second)))
	return now.Format(time.RFC3339)
}
