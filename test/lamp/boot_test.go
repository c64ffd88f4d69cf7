//go:build lamp

package lamp

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/test/must"
)

// lateNetwork holds network-online.target back until Apache has started, and notes the addresses
// that Apache finds on lo.
const lateNetwork = `cd /etc/systemd/system
mkdir -p apache2.service.d
cat >apache2.service.d/seen.conf <<'END'
[Service]
ExecStartPre=/bin/sh -c 'ip -o address show dev lo >/run/seen'
END
cat >late.service <<'END'
[Unit]
After=apache2.service
Before=network-online.target
[Service]
Type=oneshot
ExecStart=/bin/true
[Install]
WantedBy=network-online.target
END
systemctl enable late`

// reboot types reboot on a real server. It must come back by itself, and have the VIP before its web server starts.
func reboot(t *testing.T, s lamp.Site, node string) {
	run(t, s, node, lateNetwork)
	typeReboot(t, s, node)
	if seen := run(t, s, node, "cat /run/seen"); !strings.Contains(seen, "192.0.2.100/32") {
		t.Errorf("Apache started before the VIP:\n%s", seen)
	}

	run(t, s, node, "systemctl is-active late drover-agent; systemctl disable late")
	if log := run(t, s, node, "journalctl -b -o cat"); strings.Contains(log, "ordering cycle") {
		t.Errorf("the units have an ordering cycle:\n%s", log)
	}
}

// typeReboot reboots a machine, and waits until it has booted.
func typeReboot(t *testing.T, s lamp.Site, node string) {
	before, err := s.Machine(node).PID()
	must.NoError(t, err)
	_, _ = s.Type(t.Context(), node, "reboot") // the shutdown may kill it before it returns

	must.NoError(t, lamp.Await(t.Context(), func() error {
		if pid, err := s.Machine(node).PID(); err != nil || pid == before {
			return errors.Join(fmt.Errorf("%s has not booted again", node), err)
		}
		return s.Machine(node).Booted(t.Context())
	}))
}

// openShop opens the address that the lab has printed, and a picture at the address that the shop's pages use.
func openShop(t *testing.T, s lamp.Site, printed string) {
	if !strings.Contains(printed, s.SiteURL()) {
		t.Errorf("the lab did not print %s", s.SiteURL())
	}

	run(t, s, "rs1", "echo -n picture >/var/www/uploads/picture.txt")
	uploads := run(t, s, "rs1", "sed -n 's|^uploads = //||p' /var/www/shop/shop.ini")
	if want := strings.Trim(strings.Replace(s.SiteURL(), "http://127.0.0.1", "uploads.localhost", 1), "/"); uploads != want {
		t.Errorf("pictures are at %s, want %s", uploads, want)
	}

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, row := range []struct{ host, path, want string }{{"", "", "Wool blanket"}, {uploads, "picture.txt", "picture"}} {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.SiteURL()+row.path, nil)
			must.NoError(t, err)
			request.Host = row.host

			response, err := client.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()

			page, err := io.ReadAll(response.Body)
			if err != nil || response.StatusCode != http.StatusOK || !strings.Contains(string(page), row.want) {
				return fmt.Errorf("%s: %s (%v):\n%s", request.URL, response.Status, err, page)
			}

			return nil
		}))
	}
}
