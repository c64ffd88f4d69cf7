package syntax

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestExceptions(t *testing.T) {
	listed := []netip.Prefix{netip.MustParsePrefix("192.0.2.0/23"), netip.MustParsePrefix("2001:db8::/32")}
	for comment, want := range map[string]string{
		"!192.0.2.*":                   "[192.0.2.0/24]",
		"!2001:db8:1:*":                "[2001:db8:1::/48]",
		"!192.0.2.7-192.0.2.10":        "[192.0.2.7/32 192.0.2.8/31 192.0.2.10/32]",
		"! 192.0.2.8 - 192.0.2.11":     "[192.0.2.8/30]",
		"!192.0.2.8-11, !192.0.2.20":   "[192.0.2.8/30 192.0.2.20/32]",
		"!2001:db8::10-2001:db8::1f":   "[2001:db8::10/124]",
		"!192.0.2.7 - 9 guests use it": "[192.0.2.7/32]",
		"!192.0.2.7-cafe":              "[192.0.2.7/32]",
		"! 192.0.2.* is the office":    "[]",
		"! 192.0.2.1-192.0.3.254":      "[]",
		"!0.0.0.0-255.255.255.255":     "[]",
		"#192.0.2.*":                   "[]",
	} {
		s := Statement{Comment: comment}
		if got := fmt.Sprint(s.Exceptions(listed)); got != want {
			t.Errorf("%s: got %s, want %s", comment, got, want)
		}
	}
}
