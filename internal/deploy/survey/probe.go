package survey

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// probeScript makes the kernel send ARP requests, with a datagram to the discard port (RFC 863). It waits until each
// address has answered or has missed two requests. The kernel takes up to eight seconds to doubt an old entry.
const probeScript = `for address in $addresses; do bash -c 'echo >/dev/udp/$0/9' $address 2>/dev/null || true; done
states() { for address in $addresses; do ip neighbour show to $address dev "$device"; done; }
for round in $(seq 100); do
  case $(states) in
    *DELAY* | *PROBE*) ;;
    *INCOMPLETE*) [ $round -lt 15 ] || break ;;
    *) break ;;
  esac
  sleep 0.1
done
states`

// Probe asks by ARP or NDP which of the addresses are in use on the machine's segment, and adds the
// answers to Neighbors. It skips the machine's own addresses, and those outside its subnet.
func (f *Facts) Probe(ctx context.Context, sh Shell, addresses []netip.Addr) error {
	var words []string
	for _, a := range addresses {
		if f.Prefix.Contains(a) && !f.Holds(a) || f.Address6(a).IsValid() {
			words = append(words, a.String())
		}
	}

	if len(words) == 0 {
		return nil
	}

	text, err := sh.Output(ctx, fmt.Sprintf("device=%s addresses=%s\n%s",
		shell.Quote(f.Interface), shell.Quote(strings.Join(words, " ")), probeScript))
	if err != nil {
		return fmt.Errorf("ask for addresses by ARP: %w", err)
	}

	if f.Neighbors == nil {
		f.Neighbors = map[netip.Addr]string{}
	}

	for line := range strings.Lines(text) { // 192.0.2.12 lladdr 02:00:00:00:02:0c REACHABLE
		if words := strings.Fields(line); len(words) > 2 && words[1] == "lladdr" {
			if a, err := netip.ParseAddr(words[0]); err == nil {
				f.Neighbors[a] = words[2]
			}
		}
	}

	return nil
}
