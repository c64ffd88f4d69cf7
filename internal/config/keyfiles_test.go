package config

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestKeyFiles(t *testing.T) {
	var c Config
	if c.KeyFiles() == nil {
		t.Error("nil stands for an older director")
	}

	r := RealServer{At: syntax.Position{File: "conf"}}
	for _, d := range []*checker.Dialog{nil, {User: "shop", PasswordFile: "shop"}, {User: roleLogin, PasswordFile: "check"}, {User: roleLogin}} {
		r.Checks = append(r.Checks, checker.Check{Dialog: d})
	}

	c.Drover.KeyFiles = []string{"sync"}
	c.VirtualServers = []VirtualServer{{RealServers: []RealServer{r, r}}}
	if diff := cmp.Diff([]string{"sync", "check", "conf"}, c.KeyFiles()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
