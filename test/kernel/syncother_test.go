//go:build kernel61

package kernel

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// ignoreOthers: a backup takes no connection of a master with another sync id, and any with an id if its own is 0. Its
// socket hands it datagrams in order: so when it has one that was sent later, it has passed the other over.
func (p *pair) ignoreOthers(t *testing.T) {
	for _, row := range []struct {
		name           string
		master, backup *director
		id             byte // the backup's
		takes          bool
	}{
		{"Drover, another id", p.kernel, p.drover, 8, false},
		{"ip_vs, another id", p.drover, p.kernel, 8, false},
		{"Drover, no id", p.kernel, p.drover, 0, true},
		{"ip_vs, no id", p.drover, p.kernel, 0, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			must.NoError(t, p.flush())
			base := p.freshPorts()
			must.NoError(t, p.each(base, []string{"$ ipvsadm -A -u 192.0.2.7:PORT0", "$ ipvsadm -a -u 192.0.2.7:PORT0 -r 198.51.100.5:PORT1 -m"}, p.do))

			on := " --mcast-interface " + cable
			must.NoError(t, row.backup.orders(fmt.Sprintf("--start-daemon backup --syncid %d", row.id)+on))
			heard := row.backup.hearing(t)
			must.NoError(t, row.master.orders("--start-daemon master --syncid 7"+on))

			others, marker := uint16(44000+base), uint16(44001+base) // clients' ports, of this case alone
			open := fmt.Sprintf("> udp 203.0.113.5:%d 192.0.2.7:PORT0 - 0", others)
			must.NoError(t, p.each(base, []string{open}, func(s step) error { return row.master.forward(s.packet) }))

			sent := awaitPort(t, heard, others)
			sent[1] = row.id
			must.NoError(t, row.master.speak(bytes.ReplaceAll(sent, portBytes(others), portBytes(marker))))

			listing := row.backup.awaitLine(t, fmt.Sprintf("203.0.113.5:%d ", marker))
			if got := strings.Contains(listing, fmt.Sprintf("203.0.113.5:%d ", others)); got != row.takes {
				t.Errorf("the other's connection is there: %t, want %t\n%s", got, row.takes, listing)
			}

			p.steps++
		})
	}
}

func portBytes(port uint16) []byte { return binary.BigEndian.AppendUint16(nil, port) }

// awaitPort returns the first datagram that has the port in it.
func awaitPort(t *testing.T, from net.Conn, port uint16) []byte {
	t.Helper()

	must.NoError(t, from.SetReadDeadline(time.Now().Add(countersTime)))

	for buffer := make([]byte, 1<<16); ; {
		n, err := from.Read(buffer)
		must.NoError(t, err)
		if bytes.Contains(buffer[:n], portBytes(port)) {
			return buffer[:n]
		}
	}
}

// awaitLine returns the connections once they have the text.
func (d *director) awaitLine(t *testing.T, text string) string {
	t.Helper()

	for begin := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		var got result
		must.NoError(t, d.run(func() (err error) {
			got, err = d.line("-Lnc")
			return err
		}))

		if strings.Contains(got.Stdout, text) {
			return got.Stdout
		}
		if time.Since(begin) > countersTime {
			t.Fatalf("%s has no connection %q:\n%s", d.name, text, got.Stdout)
		}
	}
}
