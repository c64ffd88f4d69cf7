package rules

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
)

// Boot holds the extra lines that "drover save --boot" writes. They load the data path, set up a real server and add
// VIPs.
type Boot struct {
	Load       [][]string // the commands that load the data path; nil: none
	RealServer []string   // the command that sets up a real server; nil: none
	vips       []bootVIP
}

// Any reports whether the saved text has any of the extra lines that "drover save --boot" writes.
func (b *Boot) Any() bool { return b.RealServer != nil || b.ForDirector() }

// ForDirector reports whether the saved text has lines that load the director's data path or add VIPs to interfaces.
func (b *Boot) ForDirector() bool { return b.Load != nil || len(b.vips) > 0 }

// read stores a line if it is one that only "drover save --boot" writes ("datapath load", "realserver up" or "ip"), and
// reports whether it was.
func (b *Boot) read(words []string) (taken bool, err error) {
	switch {
	case len(words) < 2:
		return false, nil
	case words[0] == "datapath" && words[1] == "load":
		b.Load = append(b.Load, words)
	case words[0] == "realserver" && words[1] == "up":
		b.RealServer = words
	case words[0] == "ip":
		vip, err := readBootVIP(words)
		b.vips = append(b.vips, vip)
		return true, err
	default:
		return false, nil
	}

	return true, nil
}

// MissingInterfaces returns the interfaces that access and mark rules name, and that don't exist.
func (s *Saved) MissingInterfaces() (names []string) {
	for name := range s.interfaces {
		if _, err := datapath.InterfaceByName(name); name != "" && err != nil {
			names = append(names, name)
		}
	}
	return names
}

// AddVIPs puts the VIPs on their interfaces. It goes on after one that fails.
func (b *Boot) AddVIPs() (err error) {
	for _, vip := range b.vips {
		err = errors.Join(err, vip.add())
	}
	return errors.Join(err, refreshDevices())
}

// A bootVIP is an address to add to an interface once the services are restored.
type bootVIP struct {
	prefix netip.Prefix
	device string
}

func readBootVIP(words []string) (bootVIP, error) {
	if len(words) == 6 && strings.Join(words[:3], " ") == "ip address add" && words[4] == "dev" {
		if prefix, err := netip.ParsePrefix(words[3]); err == nil && prefix.IsSingleIP() {
			return bootVIP{prefix, words[5]}, nil
		}
	}
	return bootVIP{}, errors.New("expected ip address add VIP/32 dev INTERFACE, or VIP/128")
}

func (v bootVIP) add() error {
	link, err := netlink.LinkByName(v.device)
	if err != nil {
		return fmt.Errorf("add %s to %s: %w", v.prefix, v.device, err)
	}

	address, err := netlink.ParseAddr(v.prefix.String())
	if err != nil {
		return err
	}

	if v.prefix.Addr().Is6() { // otherwise the host can't use it for the first second
		address.Flags = unix.IFA_F_NODAD
	}

	if err := netlink.AddrAdd(link, address); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add %s to %s: %w", v.prefix, v.device, err)
	}

	return nil
}

// refreshDevices makes the data path notice VIPs that were just added to interfaces. Opening it for
// writing is enough for that. It does nothing if no data path is loaded.
func refreshDevices() error {
	t, err := active.Open(true)
	if errors.Is(err, datapath.ErrNotLoaded) {
		return nil
	}
	if err != nil {
		return err
	}

	return t.Close()
}
