package demo

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCrowdVerdict(t *testing.T) {
	good := page{status: 200, server: victim, body: "visit 1 of 203.0.113.10 by https\n"}
	other := page{status: 200, server: "php2", body: good.body}
	for _, row := range []struct {
		name        string
		usual, last page
		err         error
		ok          bool
		detail      string
	}{
		{"all pages arrive", good, other, nil, true, "201 pages"},
		{"an error status", good, page{status: 502}, nil, false, `1 of 201 failed: status 502: ""`},
		{"a cut page", good, page{status: 200, body: "visit"}, nil, false, `1 of 201 failed: status 200: "visit"`},
		{"a broken connection", good, page{}, errors.New("reset"), false, "1 of 201 failed: reset"},
		{"the victim had no visitors", other, other, nil, false, "php1 was not killed under load"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := crowd{kill: func() error { return nil }, before: tally{servers: map[string]int{}}, after: tally{servers: map[string]int{}}}
			for range 200 {
				c.count(row.usual, nil)
			}

			c.count(row.last, row.err)
			if diff := cmp.Diff(Check{"no page fails when a server is killed", row.ok, row.detail}, c.verdict()); diff != "" {
				t.Errorf("verdict (-want +got):\n%s", diff)
			}
		})
	}
}
