package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/need"
)

func TestChecksNameOwnerRule(t *testing.T) {
	need.Root(t)
	need.Programs(t, "nft")

	const (
		rules   = "add table inet t; add chain inet t o { type filter hook output priority 0; policy drop; }; add rule inet t o meta skuid 0 accept"
		warning = `the firewall rule "meta skuid 0 accept" matches a socket's owner`
		bgp     = "drover {\nbgp {\nlocal_as 64497\nneighbor 192.0.2.254 {\nremote_as 64496\n}\n}\n}\n" + goodConfig
		site    = "drover {\npool web {\nreal_server 192.0.2.11 80 {\nTCP_CHECK {\n}\n}\n}\nsite * {\nlisten 80\npool web\n}\n}\n"
		zone    = "drover {\ndns_zone example.com {\nlisten 192.0.2.1\nnameserver ns.example.net\n" +
			"site east {\naddress 192.0.2.11\nTCP_CHECK {\nconnect_port 80\n}\n}\nname www {\nsite east\n}\n}\n}\n"
	)

	for _, row := range []struct {
		name, command, text string
		warnings, status    int
	}{
		{"BGP", "config check", bgp, 1, 0},
		{"a zone", "config check", zone, 1, 0},
		{"no worker", "config check", goodConfig, 0, 0},
		{"a proxy", "proxy check", site, 1, 0},
		{"a proxy, strictly", "proxy check --strict", site, 1, 5},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "k.conf")
			if err := os.WriteFile(file, []byte(row.text), 0o600); err != nil {
				t.Fatal(err)
			}

			if err := namespace.OnOwnThread(func() error {
				if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
					return fmt.Errorf("make a network namespace, which needs root: %w", err)
				} else if out, err := exec.Command("nft", rules).CombinedOutput(); err != nil {
					return fmt.Errorf("nft: %w: %s", err, out)
				}

				out, _, status := typed(t, append(strings.Fields(row.command), file)...)
				if strings.Count(out, warning) != row.warnings || status != row.status {
					return fmt.Errorf("want %d warnings and status %d, got %d:\n%s",
						row.warnings, row.status, status, out)
				}

				return nil
			}); err != nil {
				t.Error(err)
			}
		})
	}
}
