//go:build kernel61

package kernel

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// recordedServices are those of the recording of sync daemons.
const recordedServices = `-A -t 10.9.9.9:80 -s rr
-a -t 10.9.9.9:80 -r 10.2.0.1:80 -m
-a -t 10.9.9.9:80 -r 10.2.0.2:80 -m
-A -t 10.9.9.9:81 -s rr -p 100
-a -t 10.9.9.9:81 -r 10.2.0.3:80 -m
-A -u 10.9.9.9:53 -s rr
-a -u 10.9.9.9:53 -r 10.2.0.1:53 -m
-A -t [fd09::9]:80 -s rr
-a -t [fd09::9]:80 -r [fd02::1]:80 -m
`

// recordedOff is how far timers may be from the recording's, in seconds: that was listed a while after ip_vs had sent,
// the second time seven seconds after the first.
const recordedOff = 15

// replayDatagrams sends Drover what ip_vs's master sent when it was recorded: the connections are there that ip_vs's
// backup had, after the datagram of version 1 and then after that of version 0.
func (p *pair) replayDatagrams(t *testing.T) {
	must.NoError(t, p.flush())
	must.NoError(t, p.drover.must("ipvsadm", []string{"-R"}, recordedServices))
	must.NoError(t, p.drover.orders("--start-daemon backup --syncid 7 --mcast-interface "+cable))

	text, err := os.ReadFile("testdata/recordings/80-sync.txt")
	must.NoError(t, err)

	phases := strings.Split(string(text), "\nbackup:\n")[1:]
	if len(phases) != 2 {
		t.Fatalf("the recording has %d listings of the backup, want 2", len(phases))
	}

	recorded := func(line string) bool {
		return strings.Contains(line, "10.9.9.9:") || strings.Contains(line, "[fd09::9]:")
	}
	for i, name := range []string{"ipvs-version1.hex", "ipvs-version0.hex"} {
		listing, _, _ := strings.Cut(phases[i], "IP Virtual Server")
		want := connections(listing, recorded)
		if len(want) == 0 {
			t.Fatalf("the recording lists no connection after %s", name)
		}

		must.NoError(t, p.kernel.speak(datagram(t, name)))
		var lines []string
		for begin := time.Now(); ; time.Sleep(100 * time.Millisecond) {
			var got result
			must.NoError(t, p.drover.run(func() (err error) {
				got, err = p.drover.line("-Lnc")
				return err
			}))

			lines = differences(want, connections(got.Stdout, recorded), recordedOff)
			if len(lines) == 0 || time.Since(begin) > countersTime {
				break
			}
		}

		if len(lines) > 0 {
			t.Errorf("after %s (-recording +drover):\n%s", name, strings.Join(lines, "\n"))
		}

		p.steps++
	}
}

// datagram reads one of the recorded datagrams.
func datagram(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile("testdata/recordings/" + name)
	must.NoError(t, err)
	b, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	must.NoError(t, err)
	return b
}
