package discovery

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// servers returns a server for each letter: a is at 192.0.2.97, and so on. Capitals are outside the network.
func servers(letters string) (list []Server) {
	for _, c := range []byte(letters) {
		list = append(list, Server{Address: netip.AddrFrom4([4]byte{192, 0, 2, c}), ID: string(c), By: string(c)})
	}
	return list
}

// letters is the reverse of servers. "!" follows a refused server, and "?" one that the guard holds.
func letters(list []Server) (text string) {
	for _, s := range list {
		text += s.ID
		if s.Refused != "" {
			text += "!"
		} else if !s.Held.IsZero() {
			text += "?"
		}
	}

	return text
}

func TestList(t *testing.T) {
	type step struct {
		after                 time.Duration
		listed, removed, want string
	}

	const away = "(away)"
	for _, row := range []struct {
		name  string
		max   int
		steps []step
	}{
		{"another network", 9, []step{{0, "aB", "", "B!a"}}},
		{"a new server pushes none out", 2, []step{{0, "bc", "", "bc"}, {0, "abc", "", "a!bc"}, {0, "ab", "", "ab"}}},
		{"one of two leaves", 9, []step{{0, "ab", "", "ab"}, {0, "a", "", "a"}}},
		{"the last stays", 9, []step{{0, "a", "", "a"}, {0, "", "", "a?"}, {time.Hour, "", "", "a?"}, {0, "a", "", "a"}}},
		{"refused servers fill no list", 9, []step{{0, "ab", "", "ab"}, {0, "AB", "", "A!B!a?b?"}}},
		{"30 % leave", 10, []step{{0, "abcdefghij", "", "abcdefghij"}, {0, "abcdefg", "", "abcdefg"}}},
		{"40 % leave", 10, []step{{0, "abcdefghij", "", "abcdefghij"}, {0, "abcdef", "", "abcdefg?h?i?j?"}}},
		{"one by one, quickly", 9, []step{{0, "abc", "", "abc"}, {0, "ab", "", "ab"}, {time.Second, "a", "", "ab?"}, {30 * time.Second, "a", "", "a"}}},
		{"new ones come while others are held", 9, []step{{0, "abcd", "", "abcd"}, {0, "ae", "", "ab?c?d?e"}}},
		{"an operator removes all", 9, []step{{0, "abc", "", "abc"}, {0, "", "ab", "c?"}, {0, "", "c", ""}}},
		{"the registry is away", 9, []step{{0, "ab", "", "ab"}, {time.Hour, away, "", "ab"}}},
	} {
		t.Run(row.name, func(t *testing.T) {
			limits := Limits{Max: row.max, Refuses: func(a netip.AddrPort) string {
				if a.Addr().As4()[3] < 'a' {
					return "outside"
				}
				return ""
			}}

			var l List
			now := time.Unix(1e9, 0)
			for i, s := range row.steps {
				now = now.Add(s.after)
				listing := Listing{Servers: servers(s.listed), Removed: func(x Server) bool { return strings.Contains(s.removed, x.ID) }}
				if s.listed == away {
					listing = Listing{Stale: true, Err: errors.New("away")}
				}

				l.Update(now, listing, limits, allUp)
				l.DropIdle(now.Add(countEvery), nil)
				if letters(l.Servers) != s.want {
					t.Fatalf("step %d: got %s, want %s", i, letters(l.Servers), s.want)
				}
			}
		})
	}
}

func TestOneServerForAnAddress(t *testing.T) {
	first, second := servers("b"), servers("b")
	second[0].ID = "a"
	second[0].By = "a"

	got := Limits{Max: 9, Refuses: func(netip.AddrPort) string { return "" }}.admit(append(second, first...), first)
	if letters(got) != "a!b" || got[0].Refused != "b has the same address" {
		t.Errorf("got %+v", got)
	}
}

func TestStoredList(t *testing.T) {
	list, err := Load[[]Server]("testdata/list-1.json")
	if err != nil || letters(list) != "m-1m-2?m-3!" || list[0].By != "web1" || !list[0].Away || list[0].Address.String() != "192.0.2.11" {
		t.Errorf("got %+v, %v", list, err)
	}
}
