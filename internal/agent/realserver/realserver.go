// Package realserver sets up a real server for direct routing and tunnelling. It puts the VIP on the loopback
// interface, keeps ARP from answering for it (the "ARP problem" of LVS), and decapsulates the director's tunnelled
// packets. It acts on the network namespace of the calling thread.
//
// IPv4: arp_ignore=1 answers ARP only for addresses of the receiving interface, and arp_announce=2 never uses the VIP
// as the sender of an ARP request (Linux, Documentation/networking/ip-sysctl.rst). The kernel uses the greater of
// conf/all and conf/INTERFACE, so conf/all is enough.
//
// IPv6: a solicitation is answered only on the interface that holds the address (RFC 4861, Section 7.2.3), and none
// arrives on loopback, so a VIP there needs no sysctl.
package realserver

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// arpSysctls are set while the server holds IPv4 VIPs, in this order.
var arpSysctls = []struct {
	name string
	safe []string // we set the first value, unless the host has a later value, which is stricter and deliberate
}{
	{"net/ipv4/conf/all/arp_ignore", []string{"1", "2", "8"}}, // with 3 to 7, the kernel answers for the VIP
	{"net/ipv4/conf/all/arp_announce", []string{"2"}},
}

// Up applies the Config, and is idempotent. It sets up the tunnel first, because that may be refused. It then
// suppresses ARP before it puts the VIPs on lo, so that no neighbour ever learns a VIP from this machine. It removes
// whatever an earlier Up added that the Config no longer has.
//
// Where the kernel can't load our programs, Up uses its tunnel devices and nftables instead. Clients are served
// without quiet ports too, so Up only warns if it can't have those.
//
// If the first Up fails, it leaves nothing behind. The warnings are for the user. An invalid Config yields an error
// that wraps ErrConfig.
func Up(cfg Config) (warnings []string, err error) {
	if cfg, err = cfg.complete(); err != nil {
		return nil, err
	}

	before, err := readRecord(cfg.Record)
	if err != nil {
		return nil, err
	}

	present, err := kernel{}.vips()
	if err != nil {
		return nil, err
	}

	rec := before
	warnings, err = upTunnel(cfg, &rec)
	if err != nil && len(cfg.QuietPorts) > 0 {
		warnings, err = upWithoutQuietPorts(cfg, &rec, err)
	}
	if err == nil {
		err = up(kernel{}, cfg)
	}
	if err == nil && rec.Tunnel == Kernel { // add the VIPs only now that ARP is suppressed
		err = addressDevices(cfg.VIPs)
	}
	if err == nil {
		err = saveConfig(cfg)
	}

	if first := before.Tunnel == "" && len(before.VIPs) == 0; err != nil && first {
		err = errors.Join(err, undo(cfg, rec, present))
	}

	return warnings, err
}

// UpEarly suppresses ARP and adds the VIPs, which needs no interface but lo. A later Up does the rest. UpEarly does
// nothing if Up has run already.
func UpEarly(cfg Config) error { return upEarly(kernel{}, cfg) }

func upEarly(h host, cfg Config) error {
	if err := cfg.Check(); err != nil {
		return err
	}

	if rec, err := readRecord(cfg.Record); err != nil || len(rec.VIPs) > 0 {
		return err
	}

	return up(h, cfg)
}

// undo reverts the changes of a first Up that failed. VIPs that were already on lo stay.
func undo(cfg Config, made record, present []netip.Addr) error {
	rec, err := readRecord(cfg.Record)
	if err == nil && len(rec.VIPs) > 0 {
		rec.VIPs = difference(rec.VIPs, present)
		err = rec.write(cfg.Record)
	}

	if err = errors.Join(err, Detach(), removeDevices(made.Devices), removeRules(made)); err != nil {
		return fmt.Errorf("undo: %w", err)
	}

	return down(kernel{}, Config{Record: cfg.Record})
}

// Down removes from lo the VIPs in the Config and the VIPs that Up added. It then restores the ARP sysctls, and it
// also removes the tunnel. It is idempotent, and safe to call without Up.
func Down(cfg Config) error {
	rec, err := readRecord(cfg.Record)
	if err != nil {
		return err
	}

	if err := Detach(); err != nil {
		return err
	}

	if err := removeDevices(rec.Devices); err != nil {
		return err
	}

	if err := removeRules(rec); err != nil {
		return err
	}

	return down(kernel{}, cfg)
}

// upTunnel creates the kernel's tunnel devices or attaches the programs. Only then does it remove what the Config no
// longer has, so that the old setup keeps working if the new one is refused.
func upTunnel(asked Config, rec *record) (warnings []string, err error) {
	cfg, err := planFor(asked, rec.Devices)
	if err != nil {
		return nil, err
	}

	before := rec.Devices
	wanted := devices{}

	if cfg.rules != nil { // before the devices that they guard
		if err := cfg.rules.install(); err != nil {
			return nil, err
		}

		rec.Rules = cfg.rules
		if err := rec.write(cfg.Record); err != nil {
			return nil, err
		}
	}

	if cfg.Tunnel == Kernel {
		warnings, wanted, err = makeDevices(cfg.Ports, before)
		if err != nil {
			return warnings, errors.Join(err, removeDevices(wanted.without(before)))
		}

		rec.Devices = before.with(wanted)
		if err := rec.write(cfg.Record); err != nil {
			return warnings, err
		}
	}

	if err := upPrograms(cfg.Config, rec); err != nil {
		return warnings, err
	}

	if err := removeDevices(before.without(wanted)); err != nil {
		return warnings, err
	}

	if cfg.rules == nil {
		if err := removeRules(*rec); err != nil {
			return warnings, err
		}
	}

	rec.Devices = wanted
	rec.Tunnel = cfg.Tunnel
	rec.Rules = cfg.rules
	rec.Quiet = asked.QuietPorts

	return slices.Concat(cfg.warnings, warnings, hookWarnings(cfg.Config, rec.Hooks)), rec.write(cfg.Record)
}

// upWithoutQuietPorts calls upTunnel again after it has failed with the error cause, and leaves the quiet ports out.
func upWithoutQuietPorts(cfg Config, rec *record, cause error) (warnings []string, err error) {
	if _, err := pins.DirectorInterfaces(cfg.Interfaces); err != nil && len(cfg.Interfaces) > 0 {
		return nil, cause // the mistake is in the Config
	}

	cfg.QuietPorts = nil
	if warnings, err = upTunnel(cfg, rec); err != nil {
		return warnings, err
	}

	return append(warnings, "the quiet ports have no effect, so a closed port refuses its clients: "+cause.Error()), nil
}

func upPrograms(cfg Config, rec *record) error {
	if cfg.needsPrograms() {
		return attachPrograms(cfg, rec)
	}
	return Detach()
}

// A host is the part of a machine that Up and Down change: sysctls, and the addresses on lo.
type host interface {
	sysctls
	loopback
}

type sysctls interface {
	sysctl(name string) (string, error)
	setSysctl(name, value string) error
}

type loopback interface {
	vips() ([]netip.Addr, error) // the /32 and /128 addresses on lo
	addVIP(netip.Addr) error
	deleteVIP(netip.Addr) error
}

func up(h host, cfg Config) error {
	rec, err := readRecord(cfg.Record)
	if err != nil {
		return err
	}

	present, err := h.vips()
	if err != nil {
		return err
	}

	if slices.ContainsFunc(cfg.VIPs, netip.Addr.Is4) {
		if err := suppressARP(h, &rec, cfg.Record); err != nil {
			return err
		}
	}

	for _, vip := range rec.VIPs {
		if !slices.Contains(cfg.VIPs, vip) && slices.Contains(present, vip) {
			if err := h.deleteVIP(vip); err != nil {
				return err
			}
		}
	}

	rec.VIPs = cfg.VIPs
	if err := rec.write(cfg.Record); err != nil {
		return err
	}

	for _, vip := range cfg.VIPs {
		if slices.Contains(present, vip) {
			continue
		}
		if err := h.addVIP(vip); err != nil {
			return err
		}
	}

	return nil
}

// suppressARP sets the ARP sysctls, after saving their old values in the file at path, for Down to
// restore. A value that an earlier Up saved is kept, because that is the one from before Drover.
func suppressARP(h host, rec *record, path string) error {
	wanted := map[string]string{}
	for _, s := range arpSysctls {
		old, err := h.sysctl(s.name)
		if err != nil {
			return err
		}

		wanted[s.name] = s.safe[0]
		if slices.Contains(s.safe, old) {
			wanted[s.name] = old
		}

		if _, known := rec.Sysctls[s.name]; !known {
			rec.Sysctls[s.name] = old
		}
	}

	if err := rec.write(path); err != nil {
		return err
	}

	for _, s := range arpSysctls {
		if err := h.setSysctl(s.name, wanted[s.name]); err != nil {
			return err
		}
	}

	return nil
}

func down(h host, cfg Config) error {
	rec, err := readRecord(cfg.Record)
	if err != nil {
		return err
	}

	present, err := h.vips()
	if err != nil {
		return err
	}

	var failed []error
	for _, vip := range present {
		if slices.Contains(cfg.VIPs, vip) || slices.Contains(rec.VIPs, vip) {
			failed = append(failed, h.deleteVIP(vip))
		}
	}

	if err := errors.Join(failed...); err != nil {
		return fmt.Errorf("ARP stays suppressed: %w", err)
	}

	for _, s := range slices.Backward(arpSysctls) {
		if old, known := rec.Sysctls[s.name]; known {
			failed = append(failed, h.setSysctl(s.name, old))
		}
	}

	if err := errors.Join(failed...); err != nil {
		return err
	}

	return removeRecord(cfg.Record)
}
