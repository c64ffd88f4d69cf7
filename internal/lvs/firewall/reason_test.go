package firewall

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestReasons: each rule's reason is one that the data path takes, however long a chain's name and
// however many its rules.
func TestReasons(t *testing.T) {
	chain := strings.Repeat("long_", 20)

	for _, c := range []struct {
		rules int
		want  string
	}{
		{1, "iptables filter INPUT rule 1"},
		{maxReasons + 1, "iptables filter INPUT"},
	} {
		var text strings.Builder
		for i := range c.rules {
			fmt.Fprintf(&text, "-A INPUT -s 203.%d.%d.1/32 -j DROP\n", i/256, i%256)
		}

		rules, _ := importAccess(t, filter("ACCEPT", text.String()), testHost("tcp 192.0.2.10:80"))
		if len(rules) != c.rules || rules[0].Reason != c.want {
			t.Errorf("%d rules, the first for %q, want %d for %q", len(rules), rules[0].Reason, c.rules, c.want)
		}
	}

	rules := []lvs.AccessRule{{Reason: "nft inet site " + chain + " rule 12"}}
	shortenReasons(rules)
	if r := rules[0].Reason; len(r) != lvs.MaxReason || !strings.HasSuffix(r, "... rule 12") {
		t.Errorf("a long name: %q", r)
	}
}
