package directory

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
)

// test/fleet/logins has the tests with real servers.

const annDN = "cn=1,ou=people"

// serverWithAnn returns a server whose only user is an administrator.
func serverWithAnn(t *testing.T) *directorytest.Server {
	server := directorytest.NewServer(t)
	server.SetMembers(directorytest.Admins, server.SetPerson("1", "ann"))
	return server
}

func open(t *testing.T, text string) *Directory {
	return Open(write(t, text), slog.New(slog.DiscardHandler))
}

func write(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "logins.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func equal[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.IgnoreUnexported(User{}), cmpopts.IgnoreFields(Server{}, "Since")); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func contains(t *testing.T, what, want, got string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("%s: expected %q in %q", what, want, got)
	}
}
