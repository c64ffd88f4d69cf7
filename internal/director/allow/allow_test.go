package allow

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

var database, network = netip.MustParseAddrPort("192.0.2.101:3306"), netip.MustParsePrefix

type table struct {
	rules             []lvs.AccessRule
	writes            int
	locked            bool
	readErr, writeErr error
	log               strings.Builder
}

func (t *table) AccessRules() ([]lvs.AccessRule, error) { return t.rules, t.readErr }

func (t *table) PrepareAccessRules(rules []lvs.AccessRule) (func() error, error) {
	return func() error {
		if t.locked {
			t.rules = rules
			t.writes++
		}
		return nil
	}, t.writeErr
}

func (t *table) part() *Part {
	return &Part{Log: slog.New(slog.NewTextHandler(&t.log, nil)), With: func(change bool, f func(Table) error) error {
		t.locked = change
		return f(t)
	}}
}

// admitted returns which of three clients reach the database.
func (t *table) admitted() (names string) {
	for i, client := range []string{"192.0.2.1:1", "192.0.2.200:1", "203.0.113.1:1"} {
		if !lvs.Denied(t.rules, lvs.MarkedPacket{Protocol: lvs.TCP, From: netip.MustParseAddrPort(client), To: database}, time.Now()) {
			names += "abc"[i : i+1]
		}
	}
	return names
}

func allowing(networks ...netip.Prefix) *config.Config {
	return &config.Config{VirtualServers: []config.VirtualServer{
		{Services: []lvs.ServiceKey{{Protocol: lvs.TCP, Addr: database}}, Restricted: networks != nil, Allow: networks},
	}}
}

func TestOperatorsRules(t *testing.T) {
	for name, row := range map[string]struct {
		rule  lvs.AccessRule
		want  string
		rules int
	}{
		"allows a stranger everywhere": {lvs.AccessRule{Source: network("203.0.113.1/32")}, "a", 4},
		"allows a wider network":       {lvs.AccessRule{Source: network("192.0.2.0/24"), VIP: database.Addr()}, "a", 4},
		"allows all":                   {lvs.AccessRule{Source: network("0.0.0.0/0")}, "a", 3},
		"allows a client":              {lvs.AccessRule{Source: network("192.0.2.1/32")}, "a", 3},
		"allows IPv6":                  {lvs.AccessRule{Source: network("2001:db8::/32")}, "a", 3},
		"bans a stranger":              {lvs.AccessRule{Deny: true, Source: network("203.0.113.1/32")}, "a", 3},
		"bans a client":                {lvs.AccessRule{Deny: true, Source: network("192.0.2.1/32")}, "", 3},
		"names the service":            {lvs.AccessRule{Source: network("203.0.113.1/32"), VIP: database.Addr(), Protocol: lvs.TCP, Port: 3306}, "ac", 3},
	} {
		data := &table{rules: []lvs.AccessRule{row.rule}}
		p := data.part()
		p.Set(allowing(network("192.0.2.0/25")))
		p.Restore()
		if data.admitted() != row.want || len(data.rules) != row.rules || data.writes != 1 {
			t.Errorf("%s: %q get in after %d writes, by %v", name, data.admitted(), data.writes, data.rules)
		}

		p.Set(allowing())
		if !slices.Equal(data.rules, []lvs.AccessRule{row.rule}) {
			t.Errorf("%s: without allow lines, the rules are %v", name, data.rules)
		}
	}
}

func TestRulesReturnAfterFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		data := &table{}
		p := data.part()
		p.Set(allowing(network("192.0.2.0/24")))
		data.rules = nil

		ctx, stop := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer stop()

		if err := p.Run(ctx); err != nil || data.admitted() != "ab" {
			t.Errorf("%q get in, %v", data.admitted(), err)
		}
	})
}

func TestFailureIsLoggedOnceAndRetried(t *testing.T) {
	data := &table{}
	p := data.part()
	for i, fault := range []*error{&data.readErr, &data.writeErr} {
		p.Set(allowing(network("192.0.2.0/24")))
		*fault = errors.New("no memory")
		p.Set(allowing())
		p.Restore()

		before := data.admitted()
		*fault = nil
		p.Restore()
		if before != "ab" || len(data.rules) > 0 || strings.Count(data.log.String(), "\n") != i+1 {
			t.Errorf("%q got in, the rules are %v, and the log is %s", before, data.rules, &data.log)
		}
	}
}
