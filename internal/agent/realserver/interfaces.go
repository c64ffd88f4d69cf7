package realserver

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A roster maps the name of each interface that an Up has used to its index. A renamed interface keeps its index,
// and one that is created again keeps only its name.
type roster map[string]int

// rosterOf returns the interfaces that a Config names, or else the interfaces that are chosen for its programs.
func rosterOf(cfg Config) roster {
	r := roster{}
	named := pins.NamesOrDefault(cfg.Interfaces)
	for _, name := range named {
		if device, err := netlink.LinkByName(name); err == nil {
			r[name] = device.Attrs().Index
		}
	}

	if len(named) == 0 && cfg.needsPrograms() {
		chosen, _ := pins.DirectorInterfaces(nil) // Up has reported the error, if it needs an interface
		for _, i := range chosen {
			r[i.Name] = i.Index
		}
	}
	return r
}

func (r roster) names() []string { return slices.Sorted(maps.Keys(r)) }

// follow replaces the name of each renamed interface. If another interface has taken the old name, both are listed.
func (r roster) follow(names []string) (followed []string) {
	for _, name := range names {
		original, err := netlink.LinkByIndex(r[name])
		if r[name] == 0 || err != nil {
			followed = append(followed, name)
			continue
		}

		holder, err := netlink.LinkByName(name)
		if err == nil {
			followed = append(followed, name)
		}
		if err != nil || holder.Attrs().Index != r[name] {
			followed = append(followed, original.Attrs().Name)
		}
	}

	return union(followed, nil)
}

func interfaceExists(name string) bool {
	_, err := netlink.LinkByName(name)
	return err == nil
}

// tunnelInterfaces returns the present names of the interfaces that should unpack tunnels. One that the user has
// named is listed even if it is gone.
func (r record) tunnelInterfaces() []string {
	if r.Config != nil && len(r.Config.Interfaces) > 0 {
		return r.Roster.follow(r.Config.Interfaces)
	}
	return r.chosenInterfaces()
}

// chosenInterfaces returns the present names of the interfaces in the roster that still exist.
func (r record) chosenInterfaces() []string {
	return slices.DeleteFunc(r.Roster.follow(r.Roster.names()), func(name string) bool {
		return !interfaceExists(name)
	})
}

// findDetached adds the interfaces that should unpack tunnels and don't. s.Interfaces must be filled in.
func (s *Status) findDetached(rec record) {
	if rec.Tunnel != XDP || len(rec.VIPs) == 0 {
		return
	}

	expected := rec.tunnelInterfaces()
	if len(expected) == 0 && len(s.Interfaces) == 0 { // all are gone, or an older version has kept no roster
		expected = rosterOf(Config{Tunnel: XDP}).names()
	}

	for _, name := range expected {
		device, err := netlink.LinkByName(name)
		if err != nil {
			s.Gone = append(s.Gone, name)
			continue
		}

		isDevice := func(i pins.Interface) bool { return i.Index == device.Attrs().Index }
		if !slices.ContainsFunc(s.Interfaces, isDevice) {
			s.Detached = append(s.Detached, name)
		}
	}

	run := "; run: " + AttachCommand(rec.VIPs[0])
	if len(s.Detached) > 0 {
		const what = "the tunnel program is not attached to %s, so tunnel packets that arrive there are lost"
		s.Problems = append(s.Problems, fmt.Sprintf(what, strings.Join(s.Detached, ", "))+run)
	}
	if len(s.Gone) > 0 {
		const what = "tunnels should arrive on %s, but there is no such interface. Create it again first"
		s.Problems = append(s.Problems, fmt.Sprintf(what, strings.Join(s.Gone, ", "))+run)
	}
}

// AttachCommand returns the command that attaches a real server's programs again. vip is any of its VIPs.
func AttachCommand(vip netip.Addr) string {
	return "drover realserver up --keep --vip " + vip.String()
}
