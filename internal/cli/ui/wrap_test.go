package ui

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWrapMixed(t *testing.T) {
	for text, want := range map[string][]string{
		`please do run "ip link set up" there`:    {"please do run", `"ip link set up"`, "there"},
		`run "ip address add 192.0.2.100 dev lo"`: {`run "ip address \`, `add 192.0.2.100 \`, `dev lo"`},
		"一二三四五六七八九，十 VIP":                         {"一二三四五六七八", "九，十 VIP"},
		`"first a && do b c d e"`:                 {`"first a && \`, `do b c d e"`},
		`"do it to 'a "b" c d e' f"`:              {`"do it to \`, `'a "b" c d e' f"`},
		`"cat /etc/一二三四五六七八九.conf"`:               {`"cat \`, `/etc/一二三四五六七八九.conf"`},
		"a\x1b[2J\nb": {"a [2J b"},
	} {
		if diff := cmp.Diff(want, WrapMixed(text, 18)); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}
