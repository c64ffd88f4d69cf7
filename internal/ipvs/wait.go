package ipvs

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A service with the flag lvs.Waits and no usable server must not refuse a new connection: the
// client is to repeat its SYN. ip_vs always answers with "port unreachable", so nftables drops that
// answer. Such a rule can't keep a client from a working server, even if it is left behind.

const (
	waitTable  = "inet drover_wait"
	nftTimeout = 5 * time.Second
)

// updateWaiting silences the refusals of the services that make new connections wait. A failure is
// only a warning: those connections are then refused.
func (t *Table) updateWaiting() {
	n := t.readNotes()
	before := maps.Clone(n.Waiting)

	for _, s := range t.tx.order {
		if s.desired != nil && s.desired.Flags&lvs.Waits != 0 && s.key.Mark == 0 {
			n.Waiting[s.key.Text()] = s.key
		} else {
			delete(n.Waiting, s.key.Text())
		}
	}

	if maps.Equal(before, n.Waiting) {
		return
	}

	n.changed = true
	if err := t.kernel.filter(waitScript(n.Waiting)); err != nil && t.Warn != nil && len(n.Waiting) > 0 {
		t.Warn(fmt.Sprintf("new connections are refused while they should wait for a database's primary: %v; on ip_vs, waiting needs nftables", err))
	}
}

// waitScript returns the commands for nft that replace the table. The offsets locate the destination port in the packet
// that the ICMP message quotes, in bits.
func waitScript(waiting map[string]lvs.ServiceKey) string {
	script := fmt.Sprintf("add table %s\ndelete table %[1]s\n", waitTable)
	if len(waiting) == 0 {
		return script
	}

	script += fmt.Sprintf("table %s {\nchain output {\ntype filter hook output priority 0\n", waitTable)
	for _, name := range slices.Sorted(maps.Keys(waiting)) {
		rule := "ip saddr %s icmp type destination-unreachable icmp code 3 @th,240,16 %d drop\n"
		if waiting[name].Family == lvs.IPv6 {
			rule = "ip6 saddr %s icmpv6 type destination-unreachable icmpv6 code 4 @th,400,16 %d drop\n"
		}
		script += fmt.Sprintf(rule, waiting[name].Addr.Addr(), waiting[name].Addr.Port())
	}

	return script + "}\n}\n"
}

func (*netlinkKernel) filter(script string) error {
	ctx, cancel := context.WithTimeout(context.Background(), nftTimeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(script)

	if output, err := cmd.CombinedOutput(); err != nil {
		reason, _, _ := strings.Cut(string(output), "\n")
		return fmt.Errorf("run nft: %w %s", err, reason)
	}

	return nil
}
