package clustercmd

import (
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/clitest"
)

func TestClusterStatusWithoutQuorum(t *testing.T) {
	now := time.Now()
	c := &status.Cluster{
		Level: status.Warning, AsOf: now.Add(-3 * time.Minute),
		Members: []status.ClusterMember{
			{ID: "m-1", Name: "lvs1", Address: "[2001:db8:1234:5678:9abc:def0:1234:5678]:7420", Roles: []string{"director", "server"}, Present: true, Vote: status.VoteSilent},
			{ID: "m-2", Name: "rs1", Address: "192.0.2.2:7420", Roles: []string{"server"}},
		},
		Problems: []status.Problem{{What: "The cluster has no quorum", Why: "no voter answers", Advice: "start them"}},
	}

	var out strings.Builder
	if err := drawStatus(&ui.Printer{Out: &out}, c, now); err != nil {
		t.Fatal(err)
	}

	clitest.Equal(t, "the page, without the column that does not fit", `The cluster's state can't be read. This is how it was 3m ago.

  machine  id   roles            vote    state
  lvs1     m-1  director,server  silent  was up
  rs1      m-2  server           -       away

The cluster has no quorum: no voter answers.
  Start them.
`, out.String())
}
