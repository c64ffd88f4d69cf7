package ipvs

import (
	"errors"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lvs"
)

// TestOwnerOfConnection uses the ports as ip_vs lists them: persistence translates only the service's own port.
func TestOwnerOfConnection(t *testing.T) {
	mark := func(n uint32) lvs.ServiceKey { return lvs.ServiceKey{Mark: n, Family: lvs.IPv4} }
	service := func(k lvs.ServiceKey, flags lvs.ServiceFlags, server string) lvs.ServiceState {
		return lvs.ServiceState{Service: lvs.Service{ServiceKey: k, Flags: flags}, Destinations: []lvs.Destination{{Addr: at(server)}}}
	}

	h := newHost(t)
	h.table = []lvs.ServiceState{
		service(key(8080), 0, "192.0.2.1:8080"), service(key(21), lvs.Persistent, "192.0.2.1:21"), service(key(0), lvs.Persistent, "192.0.2.2:80"),
		service(mark(6), 0, "192.0.2.3:80"), service(mark(7), lvs.Persistent, "192.0.2.3:80"),
	}

	for name, row := range map[string]struct {
		line string
		want lvs.ServiceKey
		open int
	}{
		"a persistent mark": {"TCP CB007102 D431 C0000264 01BB C0000203 01BB ESTABLISHED 9", mark(7), 1},
		"a mark's template": {"IP CB007102 0000 00000007 0000 C0000203 0000 NONE 9", mark(7), 0},
		"port 0":            {"TCP CB007102 D431 C0000264 01BB C0000202 01BB ESTABLISHED 9", key(0), 1},
		"FTP's data":        {"TCP CB007102 D431 C0000264 C350 C0000201 C350 ESTABLISHED 9", key(21), 1},
		"FTP's template":    {"TCP CB007102 0000 C0000264 0000 C0000201 0000 NONE 9", key(21), 0},
		"beside FTP":        {"TCP CB007102 D431 C0000264 1F90 C0000201 1F90 ESTABLISHED 9", key(8080), 1},
	} {
		h.conns = nil
		if err := readConnections(strings.NewReader(row.line), func(c lvs.Connection) bool { h.conns = append(h.conns, c); return true }); err != nil {
			t.Fatal(err)
		}
		if s := directoryOf(h.table).resolve(&h.conns[0]); s == nil || s.ServiceKey != row.want {
			t.Errorf("%s: it is synced for %v, want %v", name, s, row.want)
		}

		h.do(func(table *Table) error {
			for _, s := range h.table {
				want := 0
				if s.ServiceKey == row.want {
					want = row.open
				}

				got, err := table.CountOpen(s.ServiceKey, s.Destinations[0].Addr)
				if got != want || err != nil {
					t.Errorf("%s: %v has %d open, %v; want %d", name, s.ServiceKey, got, err, want)
				}
			}

			return nil
		})
	}
}

func TestUDPTemplateOnLinux418(t *testing.T) {
	c, err := parseConnection(lvs.UDP, strings.Fields("CB007102 0000 C0000264 0035 C000020B 0035 UDP 30"))
	if err != nil || !c.Template {
		t.Errorf("got %+v, %v; want a template", c, err)
	}
}

// TestDrainWithReadOnlySysctls has /proc/sys as a container has it.
func TestDrainWithReadOnlySysctls(t *testing.T) {
	h := newHost(t)
	h.before = func(change string) error {
		if strings.HasPrefix(change, leaveQuiescent) {
			return errors.New("read-only file system")
		}
		return nil
	}

	drained := server(2, 0)
	drained.Drain = true

	var warning string
	h.do(func(table *Table) error {
		table.Warn = func(text string) { warning = text }
		return errors.Join(table.EditService(lvs.Service{ServiceKey: web, Scheduler: "rr", Flags: lvs.Persistent}), table.EditDestination(web, drained))
	})

	if d := h.find(web).Destinations[0]; d.Weight != 0 || !strings.Contains(warning, leaveQuiescent) {
		t.Errorf("weight %d, warning %q", d.Weight, warning)
	}
}
