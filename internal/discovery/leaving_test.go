package discovery

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A moment is a look at the registry, the checks and the connections. Servers that are neither up
// nor down are unchecked.
type moment struct {
	after                        time.Duration
	listed, up, down, used, want string
}

func inUse(letters string) InUse {
	used := InUse{}
	for _, s := range servers(letters) {
		used[s.Endpoint()] = true
	}
	return used
}

// play applies the moments to an empty list. In want, ">" follows a leaving server; see inPool for the rest.
func play(t *testing.T, most int, moments []moment) {
	t.Helper()

	var l List
	now := time.Unix(1e9, 0)
	limits := Limits{Max: most, Refuses: func(netip.AddrPort) string { return "" }}
	for i, m := range moments {
		now = now.Add(m.after)
		latest := tidy(listing(m.listed), 0, l.Servers, now)
		if m.listed == "(away)" {
			latest = Failed(errors.New("away"))
		}

		l.DropIdle(now, inUse(m.used))
		l.Update(now, latest, limits, func(at netip.AddrPort) pool.Health {
			if letter := rune(at.Addr().As4()[3]); strings.ContainsRune(m.up, letter) {
				return pool.Up
			} else if strings.ContainsRune(m.down, letter) {
				return pool.Down
			}
			return pool.Unchecked
		})

		got := ""
		for _, f := range l.Found() {
			got += string(f.Addr.Addr().As4()[3])
			if f.Leaving {
				got += ">"
			}
			if zero := f.HasWeight && f.Weight == 0; zero != f.Leaving {
				got += "0"
			}
		}

		if got != m.want {
			t.Fatalf("moment %d: got %s, want %s", i, got, m.want)
		}
	}
}

func TestLeaving(t *testing.T) {
	const s = time.Second
	for name, moments := range map[string][]moment{
		"it goes with its last connection": {{s, "ab", "abc", "", "c", "abc>"}, {s, "ab", "abc", "", "", "ab"}},
		"the first count waits":            {{s - 1, "ab", "abc", "", "", "abc>"}, {1, "ab", "abc", "", "", "ab"}},
		"it goes when it fails":            {{s, "ab", "ab", "c", "c", "ab"}},
		"it waits for its first check":     {{s, "ab", "", "", "c", "abc>"}},
		"it goes after an hour":            {{time.Hour - 1, "ab", "abc", "", "c", "abc>"}, {1, "ab", "abc", "", "c", "ab"}},
		"it comes back":                    {{s, "abc", "abc", "", "c", "abc"}, {time.Hour, "abc", "abc", "", "", "abc"}},
		"it needs no place":                {{s, "abd", "abc", "", "c", "abc>d"}},
		"it is no fallback":                {{s, "ab", "c", "ab", "c", "abc>"}},
		"the guard does not hold it":       {{s, "", "abc", "", "c", "abc>"}},
		"the registry is away":             {{s, "(away)", "abc", "", "c", "abc>"}, {s, "(away)", "abc", "", "", "ab"}},
		"held servers leave":               {{time.Minute, "xy", "ab", "", "", "abxy"}, {s, "xy", "abxy", "", "", "a>b>xy"}},
		"a drained one leaves":             {{s, "ab0", "ab", "", "", "ab0"}, {s, "a", "ab", "", "", "ab>"}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, 3, append([]moment{{0, "abc", "abc", "", "", "abc"}, {time.Minute, "ab", "abc", "", "", "abc>"}}, moments...))
		})
	}
}

func TestWhoMayNotLeave(t *testing.T) {
	now := time.Unix(1e9, 0)
	was := servers("abcd")
	was[0].Refused = "outside"
	limits := Limits{Refuses: func(at netip.AddrPort) string { return map[byte]string{'b': "outside"}[at.Addr().As4()[3]] }}
	got := withLeaving(now, was, nil, Listing{Removed: func(s Server) bool { return s.ID == "c" }}, limits, allUp)
	if len(got) != 1 || got[0].ID != "d" {
		t.Errorf("got %+v, want d alone", got)
	}

	full := make([]Server, lvs.MaxServers-1)
	for i := range full {
		full[i] = Server{Address: netip.MustParseAddr("198.51.100.1"), Port: uint16(i)}
	}
	was[2].Leaving = now.Add(-time.Minute)
	got = withLeaving(now, was, full, Listing{}, limits, allUp)
	if len(got) != lvs.MaxServers || got[0].ID != "d" {
		t.Errorf("got %d servers, the first is %+v; want a full service with the newest", len(got), got[0])
	}
}

func TestLeavingOverARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		f := startFollowing(t, folder)
		f.listings <- listing("abcdefgh")
		f.want("abcdefgh", "")
		f.used.Store("gh")
		f.listings <- listing("abcdef")
		f.want("abcdefgh", "")
		f.stop()

		f = startInUse(t, folder, "(unknown)")
		synctest.Wait()
		f.listings <- listing("abcdef")
		f.want("abcdefgh", "")
		if listed, _, _ := f.Status()[0].Counts(); listed != 6 || f.Status()[0].Leaving() != 2 {
			t.Errorf("got %+v, want 6 listed and 2 leaving", f.Status()[0])
		}
		f.Release("192.0.2.104")
		f.want("abcdefg", "")
		f.used.Store("")
		f.want("abcdef", "")
	})
}

func TestLeavingEvents(t *testing.T) {
	listed, leaving := servers("a"), servers("a")
	leaving[0].Leaving = time.Unix(1e9, 0)

	got := ""
	lists := [][]Server{listed, leaving, listed, leaving, append(servers("b"), leaving...), nil}
	for i := range lists[1:] {
		for _, e := range changes("web", lists[i], lists[i+1]) {
			got += fmt.Sprint(e.By, " ", e.State, ", ")
		}
	}

	if want := "a LEAVING, a BACK, a LEAVING, b FOUND, b REMOVED, a REMOVED, "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
