package bfd

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var dawn = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// fast holds settings with round intervals.
var fast = Settings{MinTx: 100 * time.Millisecond, IdleTx: time.Second, MinRx: 100 * time.Millisecond, Multiplier: 3}

// neighbour is the template for received packets. Events override some of its fields.
var neighbour = Packet{Multiplier: 3, MyDiscr: 7, YourDiscr: 1, MinTx: 100 * time.Millisecond, MinRx: 100 * time.Millisecond}

// play feeds events to a machine, one per line: a time in milliseconds, then either a received
// state with optional P or F, or new settings. Between events it calls Tick whenever that is due.
// It returns the machine's actions with their times; repeated packets are only counted.
func play(t *testing.T, m *Machine, events string) string {
	t.Helper()

	var out []string
	now := dawn
	last := ""

	again := 0
	say := func(text string) {
		if again > 0 {
			out = append(out, fmt.Sprintf("and %d more", again))
		}
		out = append(out, fmt.Sprintf("%d %s", now.Sub(dawn).Milliseconds(), text))
		again = 0
	}

	note := func() {
		for _, action := range m.TakeActions() {
			if action.Packet == nil {
				say(fmt.Sprintf("%s > %s reached %t", action.From, action.To, m.Reached()))
				continue
			}

			p := action.Packet
			flags := ""
			if p.Poll {
				flags += " P"
			}
			if p.Final {
				flags += " F"
			}

			text := fmt.Sprintf("send %s%s to %d tx %d", p.State, flags, p.YourDiscr, p.MinTx.Milliseconds())
			if p.Diagnostic != 0 {
				text += fmt.Sprintf(" (%s)", p.Diagnostic)
			}

			if text == last {
				again++
				continue
			}

			say(text)
			last = text
		}
	}

	m.Start(now)
	note()

	for line := range strings.Lines(events) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}

		ms, err := strconv.Atoi(words[0])
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}

		at := dawn.Add(time.Duration(ms) * time.Millisecond)
		for !m.Due().IsZero() && !m.Due().After(at) {
			now = m.Due()
			m.Tick(now)
			note()
		}

		now = at
		p := neighbour
		switch word := append(words, "")[1]; word {
		case "AdminDown", "Down", "Init", "Up":
			p.State = map[string]State{"AdminDown": AdminDown, "Down": Down, "Init": Init, "Up": Up}[word]
			p.Poll = strings.HasSuffix(line, "P\n")
			p.Final = strings.HasSuffix(line, "F\n")
			p.Demand = strings.HasSuffix(line, "D\n")
			m.Receive(now, &p)
		case "slow":
			s := m.settings
			s.MinTx = 200 * time.Millisecond
			s.MinRx = 50 * time.Millisecond
			m.reconfigure(s)
		case "end":
		default:
			t.Fatalf("%q: what is %q?", line, word)
		}

		note()
	}

	if again > 0 {
		out = append(out, fmt.Sprintf("and %d more", again))
	}

	return strings.Join(out, "\n")
}

func passive(s Settings) Settings {
	s.Passive = true
	return s
}

func TestMachine(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name     string
		settings Settings
		events   string
		want     string
	}{
		{"nobody is there", fast, "4500 end\n", `
0 send Down to 0 tx 1000
and 2 more
3000 Down > Down reached false
3000 send Down to 0 tx 1000 (no packet in time)
and 1 more`},
		{"the neighbour was taken down by hand before", fast, "500 AdminDown\n700 AdminDown\n950 end\n", `
0 send Down to 0 tx 1000
500 Down > Down reached false`},
		{"both begin, and the neighbour falls silent", fast, "500 Down\n510 Up P\n520 Up F\n1500 end\n", `
0 send Down to 0 tx 1000
500 Down > Init reached false
500 send Init to 7 tx 1000
510 Init > Up reached true
510 send Up F to 7 tx 100
600 send Up to 7 tx 100
and 2 more
820 Up > Down reached false
820 send Down to 0 tx 1000 (no packet in time)`},
		{"the neighbour was first", fast, "500 Init\n510 Up F\n700 end\n", `
0 send Down to 0 tx 1000
500 Down > Up reached true
500 send Up P to 7 tx 100
600 send Up to 7 tx 100
and 1 more`},
		{"the neighbour begins anew", fast, "500 Init\n510 Up F\n590 Down\n595 Init\n650 end\n", `
0 send Down to 0 tx 1000
500 Down > Up reached true
500 send Up P to 7 tx 100
590 Up > Down reached false
590 send Down to 7 tx 1000 (the neighbour said that it is down)
595 Down > Up reached true
595 send Up P to 7 tx 100`},
		{"the neighbour is taken down by hand: that is no failure", fast, "500 Init\n510 Up F\n590 AdminDown\n1500 end\n", `
0 send Down to 0 tx 1000
500 Down > Up reached true
500 send Up P to 7 tx 100
590 Up > Down reached true
590 send Down to 7 tx 1000 (the neighbour said that it is down)`},
		{"no answer to Init", fast, "500 Down\n1500 end\n", `
0 send Down to 0 tx 1000
500 Down > Init reached false
500 send Init to 7 tx 1000
800 Init > Down reached false
800 send Down to 0 tx 1000 (no packet in time)`},
		{"an Up while down is none: the neighbour has not heard of the fall", fast, "500 Up\n750 end\n", `
0 send Down to 0 tx 1000`},
		{"passive", passive(fast), "2000 Down\n2010 Up F\n2600 end\n", `
2000 Down > Init reached false
2000 send Init to 7 tx 1000
2010 Init > Up reached true
2010 send Up P to 7 tx 100
and 2 more
2310 Up > Down reached false`},
		{"the neighbour needs no packets while both are up", fast, "500 Init\n510 Up F\n550 Up D\n800 end\n", `
0 send Down to 0 tx 1000
500 Down > Up reached true
500 send Up P to 7 tx 100`},
		// The old interval of 100 ms applies until the neighbour answers the poll, and then 200 ms.
		{"other intervals", fast, "500 Init\n510 Up F\n550 slow\n700 Up\n750 Up F\n950 Up\n1150 end\n", `
0 send Down to 0 tx 1000
500 Down > Up reached true
500 send Up P to 7 tx 100
600 send Up P to 7 tx 200
and 1 more
900 send Up to 7 tx 200
and 1 more`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			got := play(t, NewMachine(c.settings, 1, func() float64 { return 0 }), c.events)
			if diff := cmp.Diff(strings.TrimSpace(c.want), got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestIntervals: in each direction, the slower side sets the interval (RFC 5880, Sections 6.8.2 and 6.8.4).
func TestIntervals(t *testing.T) {
	t.Parallel()

	const ms = time.Millisecond
	for _, c := range []struct {
		name                string
		ours, theirs        [2]time.Duration // MinTx, MinRx
		interval, detection time.Duration
	}{
		{"equal", [2]time.Duration{10 * ms, 10 * ms}, [2]time.Duration{10 * ms, 10 * ms}, 10 * ms, 50 * ms},
		{"they can't hear as often", [2]time.Duration{10 * ms, 10 * ms}, [2]time.Duration{10 * ms, 300 * ms}, 300 * ms, 50 * ms},
		{"they don't send as often", [2]time.Duration{10 * ms, 10 * ms}, [2]time.Duration{40 * ms, 10 * ms}, 10 * ms, 200 * ms},
		{"we can't hear as often", [2]time.Duration{10 * ms, 70 * ms}, [2]time.Duration{10 * ms, 10 * ms}, 10 * ms, 350 * ms},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := NewMachine(Settings{MinTx: c.ours[0], MinRx: c.ours[1], IdleTx: time.Second, Multiplier: 3}, 1, jitter)
			p := Packet{State: Init, Multiplier: 5, MyDiscr: 7, YourDiscr: 1, MinTx: c.theirs[0], MinRx: c.theirs[1]}
			m.Receive(dawn, &p)
			if m.Interval() != c.interval || m.DetectionTime() != c.detection {
				t.Errorf("%v, detected in %v, want %v and %v", m.Interval(), m.DetectionTime(), c.interval, c.detection)
			}
		})
	}
}

// TestJitter: we wait 75% to 100% of the interval, and at most 90% with a multiplier of 1 (RFC 5880, Section 6.8.7).
func TestJitter(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		multiplier   int
		drawn, share float64
	}{{3, 0, 1}, {3, 1, 0.75}, {1, 0, 0.9}, {1, 1, 0.75}} {
		m := NewMachine(Settings{Multiplier: c.multiplier}, 1, func() float64 { return c.drawn })
		if got := m.jitterFactor(); got < c.share-1e-9 || got > c.share+1e-9 {
			t.Errorf("multiplier %d, drawn %v: %v, want %v", c.multiplier, c.drawn, got, c.share)
		}
	}
}
