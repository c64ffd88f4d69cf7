package doctor

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/datapath"
)

type unreadable struct {
	Source
	err error
}

func (s unreadable) Read(context.Context) (*Director, error) { return nil, s.err }

func TestAdviseUpgrade(t *testing.T) {
	const bgp = "drover {\nbgp {\nlocal_as 64497\n%s\nneighbor 192.0.2.254 {\nremote_as 64496\n}\n}\n}\n"
	older := &datapath.OtherVersionError{}
	for name, row := range map[string]struct {
		file string
		err  error
		want int
	}{
		"before the upgrade": {fmt.Sprintf(bgp, ""), older, 1},
		"after it":           {fmt.Sprintf(bgp, ""), nil, 0},
		"a new director":     {fmt.Sprintf(bgp, ""), datapath.ErrNotLoaded, 0},
		"with the keyword":   {fmt.Sprintf(bgp, "withdraw_without_quorum"), older, 0},
		"without BGP":        {"", older, 0},
	} {
		c := loadConfig(t, row.file+virtualServer("DR", "80", "80"))
		if got := AdviseUpgrade(t.Context(), unreadable{err: row.err}, c); len(got) != row.want {
			t.Errorf("%s: got %v, want %d findings", name, got, row.want)
		}
	}
}

func TestAdviseHooks(t *testing.T) {
	got := AdviseHooks(&config.Config{File: "a.conf"}, func() ([]string, error) { return []string{"eth1"}, nil })
	if len(got) != 1 || !got[0].Advice || !strings.HasPrefix(got[0].String(), "a.conf:1: eth1 moves from TC to XDP") {
		t.Errorf("got %v", got)
	}
}
