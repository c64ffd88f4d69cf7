package lvs

import (
	"net/netip"
	"testing"
)

func TestLocalAddresses(t *testing.T) {
	var set LocalAddresses
	if err := set.UnmarshalText([]byte("2001:db8::1 192.0.2.9 ::ffff:192.0.2.1 192.0.2.9")); err != nil {
		t.Fatal(err)
	}

	got := set.String()
	want := "192.0.2.1 192.0.2.9 2001:db8::1"
	if got != want || set.Len() != 3 || len(set.Of(IPv4)) != 2 {
		t.Errorf("got %q, want %q", got, want)
	}

	extra := netip.MustParseAddr("192.0.2.5")
	if more := set.With(extra); !more.Contains(extra) || set.Contains(extra) || more.Without(extra) != set {
		t.Errorf("adding %s to %s returned %s", extra, set, more)
	}
	if NewLocalAddresses() != (LocalAddresses{}) {
		t.Error("the empty set is not the zero value")
	}

	for _, bad := range []string{"0.0.0.0", "127.0.0.1", "224.0.0.1", "fe80::1", "2001:db8::1%eth0", "192.0.2.0/24"} {
		if set.UnmarshalText([]byte(bad)) == nil {
			t.Errorf("accepted %s", bad)
		}
	}
}
