package discovery

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config/pool"
)

// listing returns a source's listing. "0" after a letter drains that server, and "-" makes it a backup.
func listing(text string) (l Listing) {
	for _, c := range text {
		switch c {
		case '0':
			l.Servers[len(l.Servers)-1].HasWeight = true
		case '-':
			l.Servers[len(l.Servers)-1].Backup = true
		default:
			l.Servers = append(l.Servers, servers(string(c))...)
		}
	}

	return l
}

// inPool returns the letters of the servers in the pool. "?" follows a held server, and "0" one with weight 0.
func inPool(l *List) (text string) {
	found := l.Found()
	for _, s := range l.Servers {
		if s.Refused != "" {
			continue
		}

		text += s.By
		if !s.Held.IsZero() {
			text += "?"
		}
		if found[0].HasWeight && found[0].Weight == 0 {
			text += "0"
		}

		found = found[1:]
	}

	return text
}

func TestGuardWithChecks(t *testing.T) {
	type step struct {
		after                  time.Duration
		listed, up, down, want string // other servers are unchecked
	}

	const s, long = time.Second, time.Minute
	for _, row := range []struct {
		name  string
		steps []step
	}{
		{"dead addresses replace nothing", []step{{long, "wxyz", "abcd", "", "a?b?c?d?wxyz"}, {time.Hour, "wxyz", "abcd", "wxyz", "a?b?c?d?wxyz"}}},
		{"new servers replace all once they work", []step{
			{long, "wxyz", "abcd", "", "a?b?c?d?wxyz"}, {s, "wxyz", "abcdw", "", "a?b?c?d?wxyz"}, {s, "wxyz", "abcdwxy", "", "wxyz"},
		}},
		{"a rolling replacement", []step{{long, "bcdw", "abcd", "", "bcdw"}, {s, "cdwx", "bcdw", "", "cdwx"}, {s, "dwxy", "cdwx", "", "dwxy"}}},
		{"dropped servers go when they die", []step{{long, "a", "abcd", "", "ab?c?d?"}, {time.Hour, "a", "abc", "d", "ab?c?"}, {s, "a", "a", "bc", "a"}}},
		{"drained servers go at once", []step{{long, "ab0c0d0", "abcd", "", "ab0c0d0"}, {s, "a", "abcd", "", "a"}}},
		{"an empty list removes none, dead or alive", []step{{long, "", "ab", "cd", "a?b?c?d?"}, {time.Hour, "", "", "abcd", "a?b?c?d?"}}},
		{"dead ones go after a smaller replacement", []step{{long, "w", "", "abcd", "a?b?c?d?w"}, {s, "w", "w", "abcd", "a?b?c?d?w"}, {long, "w", "w", "abcd", "w"}}},
		{"our own outage ends", []step{{long, "a", "", "abcd", "ab?c?d?"}, {s, "a", "a", "bcd", "ab?c?d?"}, {s, "a", "abcd", "", "ab?c?d?"}, {long, "a", "abcd", "", "ab?c?d?"}}},
		{"wrong lists don't pile up", []step{{long, "ijkl", "abcd", "", "a?b?c?d?ijkl"}, {s, "wxyz", "abcd", "ijkl", "a?b?c?d?wxyz"}}},
		{"all are drained", []step{{long, "a0b0c0d0", "abcd", "", "abcd"}, {s, "ab0c0d0", "abcd", "", "ab0c0d0"}}},
		{"all but a dead one are drained", []step{{long, "ab0c0d0", "bcd", "a", "abcd"}}},
		{"drained ones serve until a new one works", []step{
			{long, "a0b0c0d0", "abcd", "", "abcd"}, {s, "a0b0c0w", "abcd", "", "abcd?w"}, {s, "a0b0c0w", "abcdw", "", "a0b0c0w"},
		}},
		{"backups", []step{{long, "ab-c-d0", "abcd", "", "ab0c0d0"}, {s, "ab-c-d0", "bcd", "a", "abcd0"}, {s, "ab-c-d0", "abcd", "", "ab0c0d0"}}},
	} {
		t.Run(row.name, func(t *testing.T) {
			var l List
			now := time.Unix(1e9, 0)
			limits := Limits{Max: 4, Refuses: func(netip.AddrPort) string { return "" }}
			for i, s := range append([]step{{0, "abcd", "abcd", "", "abcd"}}, row.steps...) {
				now = now.Add(s.after)
				l.Update(now, tidy(listing(s.listed), 0, l.Servers, now), limits, func(at netip.AddrPort) pool.Health {
					if letter := rune(at.Addr().As4()[3]); strings.ContainsRune(s.up, letter) {
						return pool.Up
					} else if strings.ContainsRune(s.down, letter) {
						return pool.Down
					}
					return pool.Unchecked
				})

				l.DropIdle(now.Add(countEvery), nil)
				if got := inPool(&l); got != s.want {
					t.Fatalf("step %d: got %s, want %s", i, got, s.want)
				}
			}
		})
	}
}

func TestTidy(t *testing.T) {
	a := netip.MustParseAddr("::ffff:192.0.2.1")
	listed := Listing{Servers: []Server{
		{Address: a, Port: 80, HasWeight: true}, {Address: a, Port: 80, Weight: 1 << 20, HasWeight: true, By: "pod\x1b[2J\n"}, {Address: a, Port: 81},
	}}
	for port, want := range map[uint16]string{0: "pod?[2J? at 192.0.2.1:80=65535 192.0.2.1:81=0 ", 90: "pod?[2J? at 192.0.2.1:90=65535 "} {
		got := ""
		for _, s := range tidy(listed, port, nil, time.Time{}).Servers {
			got += fmt.Sprintf("%s=%d ", s.Title(), s.Weight)
		}

		if got != want {
			t.Errorf("with port %d: got %q, want %q", port, got, want)
		}
	}
}

func TestDrainWins(t *testing.T) {
	serving := Server{Address: netip.MustParseAddr("192.0.2.1"), Port: 80}
	drained := serving
	drained.HasWeight = true

	for _, records := range [][]Server{{serving, drained}, {drained, serving}} {
		got := tidy(Listing{Servers: records, DrainWins: true}, 0, nil, time.Time{}).Servers
		if len(got) != 1 || !got[0].Drained() {
			t.Errorf("got %+v, want one server with weight 0", got)
		}
	}
}

func TestEventsAreLimited(t *testing.T) {
	events := changes("web", nil, servers("abcdefghijklmnopqrstuvwxyz"))
	last := events[len(events)-1].Message
	if len(events) != maxEvents+1 || last != "The same for 6 more in discover web: each is found" {
		t.Errorf("got %d events, the last is %q", len(events), last)
	}
}
