package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// send sends an advert to the multicast group, or to each unicast peer.
func (r *Runner) send(vr *router, priority uint8) {
	// Even if sending fails, this host is still MASTER, and needs its leases.
	if r.options.RenewLease != nil && priority != resignPriority {
		defer r.options.RenewLease(vr.Name, vr.machine.downInterval())
	}

	sock := r.sockets[vr.sendSocket()]
	source := r.source(vr)
	if sock == nil || !source.IsValid() {
		return
	}

	a := Advert{
		Version:   vr.Settings.Version,
		VRID:      vr.VRID,
		Priority:  priority,
		Interval:  vr.Settings.Interval,
		Addresses: vr.Addresses,
		Auth:      vr.Auth,
		Password:  vr.Password,
	}

	for _, addr := range vr.destinations() {
		advert := a.Marshal(source, addr, !vr.NoPseudo)
		datagrams := [][]byte{advert}
		if vr.Auth == AuthAH {
			datagrams = vr.ahDatagrams(advert, source, addr)
		}

		for _, datagram := range datagrams {
			if err := sock.conn.Send(datagram, source, addr); err != nil {
				r.warn(vr, "send", fmt.Sprintf("can't send an advert to %s: %v", addr, err))
			}
		}
	}

	vr.stats.Sent++
	if priority == resignPriority {
		vr.stats.ZeroSent++
	}
}

// source returns the source address of a virtual router's adverts.
func (r *Runner) source(vr *router) netip.Addr {
	if vr.Source.IsValid() {
		return vr.Source
	}

	link := r.links[vr.Interface]
	if vr.IPv6 {
		return link.IPv6
	}

	return link.IPv4
}

// receive passes a datagram to the virtual routers that it is meant for.
func (r *Runner) receive(a arrival) {
	// A socket with a TTL of its own is only for sending: the interface's ordinary socket gets the same adverts.
	sendOnly := a.key.TTL != 0
	closed := r.sockets[a.key] != a.socket
	if closed || sendOnly || len(a.datagram.Payload) < headerSize {
		return
	}

	vrid := a.datagram.Payload[1]
	var onInterface, addressed []*router
	for _, vr := range r.routers {
		switch {
		case vr.IPv6 != a.key.IPv6, a.key.AH && vr.Auth != AuthAH:
			// The router does not use this kind of socket.

		case vr.Interface == "":
			if vr.VRID != vrid || vr.Source != a.datagram.Destination {
				continue
			}

			// The router's own socket receives every advert that reaches the host, so it has a copy.
			if a.key.Device != "" {
				return
			}

			addressed = append(addressed, vr)

		case vr.Interface == a.key.Device:
			onInterface = append(onInterface, vr)
			if vr.VRID == vrid {
				addressed = append(addressed, vr)
			}
		}
	}

	for _, vr := range addressed {
		r.receiveFor(vr, a.datagram)
	}

	if len(addressed) == 0 {
		r.receiveUnknown(onInterface, a.datagram)
	}

	r.runActions()
}

// receiveUnknown counts an advert whose VRID no virtual router on the interface has. If it lists one of our VIPs, its
// sender probably has the wrong virtual_router_id, so the alarm detector sees it too.
func (r *Runner) receiveUnknown(onInterface []*router, d *Datagram) {
	vrid := d.Payload[1]
	a, err := d.parse()

	for _, vr := range onInterface {
		if d.Source == r.source(vr) {
			return
		}

		vr.stats.count(FaultVRID)

		isOurs := func(vip netip.Addr) bool { return slices.Contains(vr.Addresses, vip) }
		if err == nil && slices.ContainsFunc(a.Addresses, isOurs) {
			refused := fmt.Sprintf("it has virtual_router_id %d, ours is %d", vrid, vr.VRID)
			vr.detector.observe(d.At, d.Source, a, refused, "", vr.Mismatch(d, a))
			r.checkAlarms(vr)
		}
	}

	if len(onInterface) > 0 {
		r.logUnknown(fmt.Sprintf(
			"%s: received an advert for virtual router %d from %s; this host has no such virtual router",
			onInterface[0].Interface, vrid, d.Source))
	}
}

// receiveFor validates and counts an advert with the router's VRID, and passes it to the state machine.
func (r *Runner) receiveFor(vr *router, d *Datagram) {
	// Our own advert comes back if this host is among its unicast peers.
	if d.Source == r.source(vr) {
		return
	}

	// An advert with a wrong list of addresses is accepted, and has an error too.
	a, err := vr.check(d)
	if a != nil {
		vr.stats.Received++
	}

	var fault *ParseError
	if errors.As(err, &fault) {
		vr.stats.count(fault.Kind)
		if r.options.OnInvalid != nil {
			r.options.OnInvalid(vr.Name, fault.Kind, d.Source)
		}
		r.warn(vr, fault.Kind, fmt.Sprintf("advert from %s: %s: %s", d.Source, fault.Kind, fault.Reason))
	}

	r.observe(vr, d, a, fault)

	ignored := vr.IgnoreAdverts && vr.machine.Priority() == OwnerPriority
	if a == nil || ignored {
		return
	}

	if a.Priority == resignPriority {
		vr.stats.ZeroReceived++
	} else if vr.machine.State() == Master {
		r.warn(vr, "master", fmt.Sprintf("%s is MASTER too, with priority %d; ours is %d",
			d.Source, a.Priority, vr.machine.Priority()))
	}

	behind := r.options.Behind != nil && r.options.Behind(d.At.Sub(vr.since))
	vr.machine.SetBehind(behind)
	vr.machine.Receive(d.At, a, d.Source)
}

// observe passes an advert to the alarm detector. That includes a rejected advert, if it comes from a router on this
// segment that may believe itself MASTER.
func (r *Runner) observe(vr *router, d *Datagram, a *Advert, fault *ParseError) {
	var refused, addressError string
	if a != nil && fault != nil {
		addressError = fault.Reason
	}

	if a == nil {
		if fault.Kind == FaultTTL || fault.Kind == FaultSource || fault.Kind == FaultLength {
			return
		}

		a, _ = d.parse()
		if a == nil {
			return
		}

		refused = fmt.Sprintf("%s: %s", fault.Kind, fault.Reason)
	}

	vr.detector.observe(d.At, d.Source, a, refused, addressError, vr.Mismatch(d, a))
	r.checkAlarms(vr)
}

// warnInterval is the minimum time between two warnings of the same kind for a virtual router.
const warnInterval = 30 * time.Second

func (r *Runner) warn(vr *router, kind Fault, text string) {
	if time.Since(vr.lastWarned[kind]) < warnInterval {
		return
	}

	vr.lastWarned[kind] = time.Now()
	r.options.Log(vr.Name, text)
}

// maxLoggedUnknown limits the memory that adverts of foreign virtual routers can use.
const maxLoggedUnknown = 1000

// logUnknown logs each foreign virtual router only once, since it is normal for a segment to have some.
func (r *Runner) logUnknown(text string) {
	if r.loggedUnknown[text] || len(r.loggedUnknown) > maxLoggedUnknown {
		return
	}

	r.loggedUnknown[text] = true
	r.options.Log("", text)
}
