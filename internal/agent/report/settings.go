package report

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/trust"
)

const (
	defaultPort = 8850
	// longestDrain leaves the agent time to end before systemd kills it, 90 s after SIGTERM.
	longestDrain = 75 * time.Second
)

type settings struct {
	name, keyFile string
	address       netip.Addr
	port          int
	drainTimeout  time.Duration
	allowed       []wire.Kind
	cgroups       []string
	writable      []string
	checked       []netip.Addr // client_check
}

// Kind describes the agent's part that reports to the directors. The block "directors" in drover.conf configures it.
func Kind() daemon.Kind {
	return daemon.NewKind("directors", "report to the directors, and ask them to drain this server before it stops", keywords, defaults, (*settings).check, newPart)
}

var keywords = keyword.Table[settings]{
	keyword.Path("key_file", "the key that drover machines key has made; default: /etc/drover/agent.key", func(s *settings) *string {
		return &s.keyFile
	}),
	keyword.Text("name", "NAME", "the name that directors show for this server; default: the host name", func(s *settings) *string {
		return &s.name
	}),
	keyword.Address("listen", "answer on this address only; default: on all", func(s *settings) *netip.Addr {
		return &s.address
	}),
	keyword.Number("port", "PORT",
		"the TCP port on which the agent answers the directors; default: 8850",
		1, 65535, func(s *settings) *int { return &s.port }),
	keyword.Duration("drain_timeout", "how long to wait for connections to end, up to 75s; 0: never drain; default: 30s", func(s *settings) *time.Duration {
		return &s.drainTimeout
	}),
	{Name: "writable", Repeats: true, Values: "PATH", Help: "ask for a drain while this folder is missing, read-only, or has less than 64 MiB and 5% free; may be repeated", Read: readWritable},
	{Name: "allow", Repeats: true, Values: "ORDER...", Help: "what the console may tell this agent to do: switchover, failover, restore_beside, restore_over, files_heal, files_confirm; may be repeated; default: nothing", Read: readAllow},
	{Name: "client_check", Repeats: true, Values: "VIP...", Help: "VIPs to which this agent may send the requests of a director's " +
		"client_check, besides this server's own VIPs; may be repeated", Read: readChecked},
	{
		Name:    "cgroups",
		Repeats: true,
		Values:  "PATH...",
		Help: "the cgroups whose CPU quotas count for this server's load, such as /system.slice/nginx.service; " +
			"may be repeated; default: each cgroup with a program that listens on a socket",
		Read: readCgroups,
	},
}

func readCgroups(s *settings, l *keyword.Line) error {
	words, err := l.Texts()
	for _, word := range words {
		if !filepath.IsAbs(word) || strings.HasPrefix(word, "/sys/") {
			return fmt.Errorf("%q: expected a path as in /proc/PID/cgroup, such as /system.slice/nginx.service", word)
		}
		s.cgroups = append(s.cgroups, filepath.Clean(word))
	}

	return err
}

func readWritable(s *settings, l *keyword.Line) error {
	path, err := l.Path()
	s.writable = append(s.writable, path)
	return err
}

func readAllow(s *settings, l *keyword.Line) error {
	words, err := l.Texts()
	for _, word := range words {
		if !slices.Contains(wire.Kinds, wire.Kind(word)) {
			return fmt.Errorf("%q: expected switchover, failover, restore_beside, restore_over, files_heal or files_confirm", word)
		}
		s.allowed = append(s.allowed, wire.Kind(word))
	}

	return err
}

func defaults() settings {
	name, _ := os.Hostname() // without one, directors show the address
	return settings{
		name:         name,
		keyFile:      filepath.Join(trust.Folder, trust.Agent.FileName()),
		port:         defaultPort,
		drainTimeout: 30 * time.Second,
	}
}

func (s *settings) check() error {
	if s.drainTimeout > longestDrain {
		return errors.New("drain_timeout: expected at most 75s; for a longer wait, run drover drain on the director")
	}
	return nil
}
