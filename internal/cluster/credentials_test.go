package cluster_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
)

// connect starts an agent's listener, and returns a function that asks it over one connection.
func connect(t *testing.T, director, agent trust.Credentials) func() error {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error)
	go func() {
		done <- trust.Serve(ctx, l, agent, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("1")) }), slog.New(slog.DiscardHandler))
	}()

	client := trust.NewClient(director, trust.Agent, l.Addr().(*net.TCPAddr).AddrPort(), 100)
	t.Cleanup(func() {
		client.Close()
		stop()
		must.NoError(t, <-done)
	})

	return func() error { return client.Call(ctx, "/", 1, new(int)) }
}

func keyFiles(t *testing.T) (director, agent trust.KeyFile) {
	dir := t.TempDir()
	_, err := trust.MakeKeys(dir)
	must.NoError(t, err)
	return trust.KeyFile{Path: filepath.Join(dir, "director.key"), Role: trust.Director}, trust.KeyFile{Path: filepath.Join(dir, "agent.key"), Role: trust.Agent}
}

func TestCredentials(t *testing.T) {
	c, other := clustertest.New(t), clustertest.New(t)
	d1 := c.Add("d1", cluster.Director).Folder()
	rs1 := c.Add("rs1", cluster.Server).Folder()
	nowhere := t.TempDir()

	directorKey, agentKey := keyFiles(t)
	noDirectorKey := trust.KeyFile{Path: nowhere + "/d", Role: trust.Director}
	noAgentKey := trust.KeyFile{Path: nowhere + "/a", Role: trust.Agent}
	of := cluster.NewCredentials
	for _, row := range []struct {
		name            string
		director, agent trust.Credentials
		works           bool
	}{
		{"two members without key files", of(d1, noDirectorKey), of(rs1, noAgentKey), true},
		{"no cluster", of(nowhere, directorKey), of(nowhere, agentKey), true},
		{"an agent of 0.2.0", of(d1, directorKey), agentKey, true},
		{"a director of 0.2.0", directorKey, of(rs1, agentKey), true},
		{"two clusters with one key", of(other.Director().Folder(), directorKey), of(rs1, agentKey), true},
		{"a server with the directors' key", of(rs1, directorKey), of(rs1, agentKey), true},
		{"another cluster", of(other.Director().Folder(), noDirectorKey), of(rs1, noAgentKey), false},
		{"a key that the agent lacks", directorKey, of(rs1, noAgentKey), false},
		{"a key that the director lacks", of(d1, noDirectorKey), agentKey, false},
		{"a server as director", of(rs1, noAgentKey), of(rs1, agentKey), false},
	} {
		if err := connect(t, row.director, row.agent)(); (err == nil) != row.works {
			t.Errorf("%s: %v", row.name, err)
		}
	}

	rs2 := c.AddAt("rs2", netip.MustParseAddr("127.0.0.1"), cluster.Server)
	must.NoError(t, connect(t, of(d1, directorKey), of(rs2.Folder(), agentKey))())
	wantError(t, "a key file at a member's address", connect(t, of(d1, directorKey), agentKey)(), trust.ErrOtherKey)
	wantError(t, "another member at that address", connect(t, of(d1, directorKey), of(rs1, agentKey))(), trust.ErrOtherKey)
}

func TestRemovalEndsOpenConnections(t *testing.T) {
	c := clustertest.New(t)
	d1 := c.Add("d1", cluster.Director)
	d2 := c.Add("d2", cluster.Director)
	rs1 := c.Add("rs1", cluster.Server)
	rs2 := c.Add("rs2", cluster.Server)
	directorKey, agentKey := keyFiles(t)

	// The copies never hear of their removal.
	toRemoved := connect(t, cluster.NewCredentials(d1.Folder(), directorKey), cluster.NewCredentials(copyFolder(t, rs2), agentKey))
	fromRemoved := connect(t, cluster.NewCredentials(copyFolder(t, d2), directorKey), cluster.NewCredentials(rs1.Folder(), agentKey))
	must.NoError(t, toRemoved())
	must.NoError(t, fromRemoved())
	c.Remove(d2)
	c.Remove(rs2)

	for _, when := range []string{"the open connection", "a new connection"} {
		wantError(t, when, toRemoved(), cluster.ErrRevoked)
		if fromRemoved() == nil {
			t.Errorf("the agent answers a removed director on %s", when)
		}
	}
}
