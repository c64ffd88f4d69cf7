//go:build client

package api_test

import (
	"bufio"
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

// TestGeneratedClient drains a server with a client that a real generator has made. It has a build
// tag because it fetches and builds that generator.
func TestGeneratedClient(t *testing.T) {
	program := generateClient(t)
	s := newSite(t)
	var open []net.Conn
	for range 2 { // one to each server
		must.NoError(t, s.Do("client", func() error {
			c, err := net.Dial("tcp", "192.0.2.100:80")
			open = append(open, c)
			return err
		}))
	}

	ctx, cancel := context.WithTimeout(t.Context(), 3*system.Limit)
	defer cancel()

	client := exec.CommandContext(ctx, program, s.socket, "tcp/192.0.2.100:80", "192.0.2.11:80")
	client.Stderr = os.Stderr
	out, err := client.StdoutPipe()
	must.NoError(t, err)
	must.NoError(t, client.Start())

	lines := bufio.NewScanner(out)
	expect := func(want string) {
		t.Helper()
		lines.Scan()
		if lines.Text() != want {
			t.Errorf("the client says %q, want %q", lines.Text(), want)
		}
	}

	expect("invalid server")
	expect("weight 0 left 1")

	for _, c := range open {
		must.NoError(t, c.Close())
	}

	expect("empty, for a new disk")
	expect("weight 1")
	must.NoError(t, client.Wait())
}

func generateClient(t *testing.T) (program string) {
	folder := t.TempDir()
	must.NoError(t, os.CopyFS(folder, os.DirFS("testdata/client")))
	must.NoError(t, os.WriteFile(filepath.Join(folder, "openapi.json"), []byte(api.Description), 0o600))

	for _, args := range [][]string{
		{"tool", "oapi-codegen", "-generate", "types,client", "-package", "main", "-o", "generated.go", "openapi.json"},
		{"build", "-o", "client", "."},
	} {
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = folder
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", cmd, err, out)
		}
	}

	return filepath.Join(folder, "client")
}
