package cli

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/test/clitest"
)

// TestResults runs commands against a mock director, whose answers have nothing in them.
func TestResults(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("DROVER_RUN", ".") // short, for the socket
	socket, err := director.RunFile(".sock")
	clitest.Equal(t, "socket", nil, err)

	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}

	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/marks") {
			fmt.Fprint(w, "[]")
		} else {
			fmt.Fprint(w, "{}")
		}
	})}

	go server.Serve(listener) //nolint:errcheck // it ends with Close
	defer server.Close()

	for line, want := range map[string]string{
		"bfd":              "0 The configuration has no bfd_instance\n",
		"bfd --json":       "0 null\n",
		"dns":              "0 The configuration has no dns_zone that can be used\n",
		"bgp status":       "1 drover: the configuration has no bgp block\n",
		"bgp resume":       "0   BGP NEIGHBOR  AS  STATE  FOR  ROUTES\n",
		"mark list --json": "0 []\n",
	} {
		status, stdout, stderr := runDrover(strings.Fields(line)...)
		clitest.Equal(t, line, want, fmt.Sprint(status, " ", stdout, stderr))
	}

	clitest.Equal(t, "remove the socket", nil, os.Remove(socket))
	for _, line := range []string{"bfd --json", "bgp drain", "config history"} {
		status, stdout, _ := runDrover(strings.Fields(line)...)
		clitest.Equal(t, line+" without a director", "1 ", fmt.Sprint(status, " ", stdout))
	}
}
