package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/sys/process"
)

// QuietPorts keeps the real servers from refusing clients on these TCP ports of the VIPs. It does
// nothing in the modes in which the servers hold no VIP.
func (l *Lab) QuietPorts(ports ...uint16) error {
	if l.Config.Mode.Translates() {
		return nil
	}

	for _, rs := range Servers {
		if err := l.Do(rs, func() error { return addQuietPorts(ports) }); err != nil {
			return fmt.Errorf("quiet ports on %s: %w", rs, err)
		}
	}

	return nil
}

func addQuietPorts(ports []uint16) error {
	record, err := realserver.DefaultRecord()
	if err != nil {
		return err
	}

	cfg, err := realserver.Config{Record: record, QuietPorts: ports}.Keeping()
	if err != nil {
		return err
	}

	warnings, err := realserver.Up(cfg)
	if err == nil && len(warnings) > 0 {
		return errors.New(warnings[0])
	}

	return err
}

// KillServer is like StopServer, but sends SIGKILL at once. When it returns, the process's ports are closed.
func (l *Lab) KillServer(ctx context.Context, node string) error {
	return l.changeServer(node, func() error {
		for _, p := range l.processes {
			if p.Node != node {
				continue
			}
			if err := process.Kill(p.PID, p.Alive); err != nil {
				return fmt.Errorf("node %s: %w", node, err)
			}
		}

		l.forget(node)
		return l.save(ctx)
	})
}

// Unplug takes a node's switch ports down. To the other nodes that looks like a power cut: nothing
// answers, not even ARP.
func (l *Lab) Unplug(node string) error { return l.setPorts(node, netlink.LinkSetDown) }

// Plug undoes Unplug.
func (l *Lab) Plug(node string) error { return l.setPorts(node, netlink.LinkSetUp) }

func (l *Lab) setPorts(node string, set func(netlink.Link) error) error {
	return l.Do(Segment, func() error {
		for _, p := range l.Topology.Ports {
			if p.Node != node {
				continue
			}

			link, err := netlink.LinkByName(p.BridgePort())
			if err == nil {
				err = set(link)
			}
			if err != nil {
				return fmt.Errorf("set link %s: %w", p.BridgePort(), err)
			}
		}

		return nil
	})
}

// Accepted returns how many TCP handshakes a node's kernel has completed as a server. Health checks
// and probes count too.
func (l *Lab) Accepted(node string) (n int, err error) {
	err = l.Do(node, func() error {
		text, err := os.ReadFile("/proc/thread-self/net/snmp")
		if err != nil {
			return err
		}

		_, tcp, _ := strings.Cut(string(text), "\nTcp:") // a line of names, and a line of values
		names, values, _ := strings.Cut(tcp, "\nTcp:")

		column := slices.Index(strings.Fields(names), "PassiveOpens")
		numbers := strings.Fields(values)
		if column < 0 || column >= len(numbers) {
			return errors.New("/proc/net/snmp has no PassiveOpens")
		}

		n, err = strconv.Atoi(numbers[column])
		return err
	})

	return n, err
}
