package realserver

import (
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/doctor/probe"
)

// A quiet port does not refuse a SYN for a VIP while nothing listens on it. The client then repeats
// its SYN, and a director with quick_probe sends that to another server. bpf/quiet.h drops the
// resets, or else an nftables rule does.

// QuietPorts returns the quiet ports that the last Up has put into effect in the calling thread's
// network namespace, and the VIPs for which they are quiet.
func QuietPorts() (ports []uint16, vips []netip.Addr, err error) {
	path, err := DefaultRecord()
	if err != nil {
		return nil, nil, err
	}
	rec, err := readRecord(path)
	return rec.Quiet, rec.VIPs, err
}

// readQuietPorts reads the keyword quiet_ports.
func readQuietPorts(c *Config, l *keyword.Line) error {
	texts, err := l.Texts()
	if err != nil {
		return err
	}

	var ports []uint16
	for _, text := range texts {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return fmt.Errorf("%q: expected a port from 1 to 65535", text)
		}
		ports = append(ports, uint16(port))
	}

	c.QuietPorts = union(c.QuietPorts, ports)
	return nil
}

// quietRule returns the nftables rule that does what bpf/quiet.h does for one VIP. family is "ip" or "ip6".
func quietRule(family, vip string, ports []uint16) string {
	list := strings.ReplaceAll(strings.Trim(fmt.Sprint(ports), "[]"), " ", ", ")
	return fmt.Sprintf("%s saddr %s tcp sport { %s } tcp flags & (rst | ack) == rst | ack tcp sequence 0 "+
		"tcp ackseq & %#x != %#x oifname != \"lo\" counter name quieted drop\n", family, vip, list, probe.MarkMask, probe.Mark+1)
}

// quietHooks describes the interfaces that need the program for quiet ports, and whether they have it. If the result
// changes, Up must run again. An error is part of the result, so that Up runs again when it ends.
func quietHooks(cfg Config) string {
	if len(cfg.QuietPorts) == 0 {
		return ""
	}

	interfaces, err := pins.DirectorInterfaces(cfg.Interfaces)
	if err != nil {
		return err.Error()
	}

	var attached []bool
	err = pins.With(pins.RealServer, false, func(folder string) error {
		for _, i := range interfaces {
			on, err := quietAtTC.isOn(folder, i)
			if err != nil {
				return err
			}
			attached = append(attached, on)
		}

		return nil
	})

	return fmt.Sprint(interfaces, attached, err)
}

// readQuiet adds the quiet ports of the pinned maps, and their counter.
func (s *Status) readQuiet(folder string) error {
	ports, err := ebpf.LoadPinnedMap(filepath.Join(folder, "quiet"), nil)
	if errors.Is(err, fs.ErrNotExist) { // an older version has attached its programs
		return nil
	}
	if err != nil {
		return fmt.Errorf("open the pinned map quiet: %w", err)
	}
	defer ports.Close()

	var port uint16
	var value uint8
	entries := ports.Iterate()
	for entries.Next(&port, &value) {
		s.QuietPorts = append(s.QuietPorts, port)
	}

	if err := entries.Err(); err != nil {
		return fmt.Errorf("read the quiet ports: %w", err)
	}

	slices.Sort(s.QuietPorts)

	counter, err := ebpf.LoadPinnedMap(filepath.Join(folder, "quieted"), nil)
	if err != nil {
		return fmt.Errorf("open the pinned map quieted: %w", err)
	}
	defer counter.Close()

	s.Quieted, err = sum(counter, 0)
	return err
}
