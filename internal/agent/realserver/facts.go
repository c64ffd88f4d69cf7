package realserver

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"path/filepath"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// facts is a snapshot of the host state that tunnels and MSS clamping depend on, keyed by a description for messages.
// It is taken after each Up. If a value changes, Up must run again.
type facts map[string]string

// changed compares f with a later snapshot (now), and returns one sentence for each value that differs.
func (f facts) changed(now facts) []string {
	var found []string
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if f[name] != now[name] {
			found = append(found, name+" had changed, and tunnels are set up again")
		}
	}

	return found
}

func readFacts(cfg Config) (facts, error) {
	rec, err := readRecord(cfg.Record)
	if err != nil {
		return nil, err
	}

	f := facts{}
	for _, name := range slices.Concat(rec.Devices.Made, rec.Devices.Raised) {
		f["the device "+name] = deviceFacts(name)
	}

	if rec.Rules != nil {
		f["the nftables table "+rulesTable] = fmt.Sprint(hasRules())
	}
	if cfg.Tunnel != XDP && !cfg.ClampMSS {
		return f, nil
	}

	own, err := ownAddresses(cfg.VIPs)
	if err != nil {
		return nil, err
	}

	f["this server's addresses"] = fmt.Sprint(own)
	return f, f.addPrograms(cfg)
}

// deviceFacts summarizes a tunnel device's state, or returns "" if it is gone. A value that can't be read shows as a
// change.
func deviceFacts(name string) string {
	device, err := netlink.LinkByName(name)
	if err != nil {
		return ""
	}

	addresses, _ := rtnl.Addresses(device, netlink.FAMILY_V4)
	filter, _ := kernel{}.sysctl("net/ipv4/conf/" + name + "/rp_filter")
	return fmt.Sprint(device.Attrs().Flags&net.FlagUp, addresses, filter)
}

// addPrograms adds the interfaces and the attached programs to the snapshot. It uses interface indexes, because an
// interface that was recreated under its old name has no programs.
func (f facts) addPrograms(cfg Config) error {
	interfaces, err := pins.DirectorInterfaces(cfg.Interfaces)
	if err != nil {
		return err
	}

	const programs = "the attached programs"

	for _, i := range interfaces {
		device, err := netlink.LinkByIndex(i.Index)
		if err != nil {
			return fmt.Errorf("look up interface %s: %w", i.Name, err)
		}
		f["an interface or its MTU"] += fmt.Sprintln(i.Index, device.Attrs().MTU)
	}

	err = pins.With(pins.RealServer, false, func(folder string) error {
		paths, _ := filepath.Glob(filepath.Join(folder, "*"))
		f[programs] = fmt.Sprint(paths)
		for _, i := range interfaces {
			clamps, errClamp := clampAtTC.isOn(folder, i)
			unpacks, err := decapAtTC.isOn(folder, i)
			if err := errors.Join(errClamp, err); err != nil {
				return err
			}
			f[programs] += fmt.Sprintln(clamps, unpacks)
		}

		attached, err := pins.Attached(folder)
		f[programs] += fmt.Sprint(attached)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}
