package vrrp

import (
	"net/netip"
	"time"
)

// An Instance is the configuration of one virtual router.
type Instance struct {
	Name      string
	Interface string // may be empty with Peers and Source: adverts then follow the routing table
	IPv6      bool   // the address family of its adverts and of all VIPs in them
	Settings
	Expected
	MAC       MAC        // source MAC of adverts; zero means the interface's own
	Group     netip.Addr // multicast destination of adverts, unless Peers is set
	NoPseudo  bool       // omit the pseudo header from the checksum (v3_checksum_as_v2)
	SyncGroup string     // empty if it has none
	Untracked bool       // it may be MASTER while its interface is down (dont_track_primary)
	// TTL applies to unicast adverts; 0 means 255. TrackSource puts the router into FAULT while the
	// interface lacks Source.
	TTL         int
	TrackSource bool
	// IgnoreAdverts makes the address owner ignore all adverts (owner_ignore_adverts).
	IgnoreAdverts bool
}

// A router is a running virtual router: its configuration, its state machine, and what the Runner has observed.
type router struct {
	Instance
	machine    *Machine
	index      int      // of its interface
	linkFault  string   // why its own interface is not usable
	faults     []string // the reasons for all its faults, sorted
	deleted    bool     // by a reload
	resigned   bool     // its last advert had priority 0
	tracked    Tracked
	stats      Stats
	since      time.Time
	lastWarned map[Fault]time.Time
	detector   detector
	ahSequence
	lastLowerNotice time.Time
}

func newRouter(i *Instance) *router {
	return &router{
		Instance:   *i,
		machine:    NewMachine(i.Settings),
		lastWarned: map[Fault]time.Time{},
		since:      time.Now(),
		detector:   detector{senders: map[netip.Addr]*sender{}, raised: map[Problem]Alarm{}},
	}
}

// sendSocket returns the key of the socket on which the router sends its adverts.
func (vr *router) sendSocket() SocketKey {
	return SocketKey{
		Device: vr.Interface,
		Index:  vr.index,
		IPv6:   vr.IPv6,
		AH:     vr.Auth == AuthAH,
		MAC:    vr.MAC,
		TTL:    vr.TTL,
	}
}

// socketKeys returns the keys of all sockets that the router needs, with the sending socket last. With
// auth_type AH it also listens for plain adverts, to detect peers that don't use AH.
func (vr *router) socketKeys() []SocketKey {
	all := []SocketKey{{Device: vr.Interface, Index: vr.index, IPv6: vr.IPv6}}
	if vr.Auth == AuthAH {
		all = append(all, SocketKey{Device: vr.Interface, Index: vr.index, AH: true})
	}
	if vr.MAC != (MAC{}) || vr.TTL != 0 {
		all = append(all, vr.sendSocket())
	}

	return all
}

// destinations returns the router's unicast peers, or else its multicast group.
func (vr *router) destinations() []netip.Addr {
	if len(vr.Peers) == 0 {
		return []netip.Addr{vr.Group}
	}

	var addrs []netip.Addr
	for _, p := range vr.Peers {
		addrs = append(addrs, p.Addr)
	}

	return addrs
}

// check is Expected.Check, preceded by the verification of any Authentication Header.
func (vr *router) check(d *Datagram) (*Advert, error) {
	if d.AH != nil {
		if err := vr.ahSequence.check(d, vr.Password); err != nil {
			return nil, err
		}
	}
	return vr.Check(d)
}
