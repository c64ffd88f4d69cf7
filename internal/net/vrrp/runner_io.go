package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// send sends an advert to the multicast group, or to each unicast peer.
func (r *Runner) send(x *router, priority uint8) {
	if r.options.RenewLease != nil && priority > 0 { // even if sending fails, this host is still MASTER
		defer r.options.RenewLease(x.Name, x.machine.downInterval())
	}

	w := r.sockets[x.sendSocket()]
	source := r.source(x)
	if w == nil || !source.IsValid() {
		return
	}

	a := Advert{
		Version:   x.Settings.Version,
		VRID:      x.VRID,
		Priority:  priority,
		Interval:  x.Settings.Interval,
		Addresses: x.Addresses,
		Auth:      x.Auth,
		Password:  x.Password,
	}

	to := []netip.Addr{x.Instance.Group}
	if len(x.Peers) > 0 {
		to = nil
		for _, p := range x.Peers {
			to = append(to, p.Addr)
		}
	}

	for _, addr := range to {
		datagrams := [][]byte{a.Marshal(source, addr, !x.NoPseudo)}
		if x.Auth == AuthAH {
			datagrams = x.ahDatagrams(datagrams[0], source, addr)
		}

		for _, datagram := range datagrams {
			if err := w.conn.Send(datagram, source, addr); err != nil {
				r.warn(x, "send", fmt.Sprintf("can't send an advert to %s: %v", addr, err))
			}
		}
	}

	x.stats.Sent++
	if priority == 0 {
		x.stats.ZeroSent++
	}
}

// source returns the source address of a virtual router's adverts.
func (r *Runner) source(x *router) netip.Addr {
	if x.Source.IsValid() {
		return x.Source
	}

	link := r.links[x.Interface]
	if x.IPv6 {
		return link.IPv6
	}

	return link.IPv4
}

func (r *Runner) receive(a arrival) {
	if r.sockets[a.key] != a.socket || a.key.TTL != 0 || len(a.d.Payload) < headerSize {
		return // for example, from a socket that has since been closed
	}

	vrid := a.d.Payload[1]
	var here, known []*router
	for _, x := range r.routers {
		switch {
		case x.IPv6 != a.key.IPv6, a.key.AH && x.Auth != AuthAH:
		case x.Interface == "": // its socket receives every advert that reaches the host
			if x.VRID == vrid && x.Source == a.d.Destination {
				if a.key.Device != "" {
					return // that socket has a copy
				}
				known = append(known, x)
			}
		case x.Interface == a.key.Device:
			here = append(here, x)
			if x.VRID == vrid {
				known = append(known, x)
			}
		}
	}

	for _, x := range known {
		r.receiveFor(x, a.d)
	}

	if len(known) == 0 {
		r.receiveUnknown(here, a.d)
	}

	r.runActions()
}

// receiveUnknown counts an advert whose VRID no virtual router on the interface has. If it lists one of our VIPs, its
// sender probably has the wrong virtual_router_id, so the alarm detector sees it too.
func (r *Runner) receiveUnknown(here []*router, d *Datagram) {
	vrid := d.Payload[1]
	a, err := Parse(d.Payload, d.Source.BitLen()/8)
	for _, x := range here {
		if d.Source == r.source(x) {
			return
		}

		x.stats.count(FaultVRID)
		if err == nil &&
			slices.ContainsFunc(a.Addresses, func(vip netip.Addr) bool { return slices.Contains(x.Addresses, vip) }) {
			x.detector.observe(d.At, d.Source, a, fmt.Sprintf("it has virtual_router_id %d, ours is %d", vrid, x.VRID), "", x.Mismatch(d, a))
			r.checkAlarms(x)
		}
	}

	if len(here) > 0 {
		r.logUnknown(fmt.Sprintf("%s: received an advert for virtual router %d from %s; this host has no such virtual router",
			here[0].Interface, vrid, d.Source))
	}
}

func (r *Runner) receiveFor(x *router, d *Datagram) {
	if d.Source == r.source(x) {
		return // our own advert, sent to us by unicast
	}

	a, err := x.check(d)
	if a != nil {
		x.stats.Received++
	}

	var fault *ParseError
	if errors.As(err, &fault) {
		x.stats.count(fault.Kind)
		if r.options.OnInvalid != nil {
			r.options.OnInvalid(x.Name, fault.Kind, d.Source)
		}
		r.warn(x, fault.Kind, fmt.Sprintf("advert from %s: %s: %s", d.Source, fault.Kind, fault.Reason))
	}

	r.observe(x, d, a, fault)
	if a == nil || x.IgnoreAdverts && x.machine.Priority() == OwnerPriority {
		return
	}
	if a.Priority == 0 {
		x.stats.ZeroReceived++
	}
	if x.machine.State() == Master && a.Priority > 0 {
		r.warn(x, "master", fmt.Sprintf("%s is MASTER too, with priority %d; ours is %d",
			d.Source, a.Priority, x.machine.Priority()))
	}

	x.machine.SetBehind(r.options.Behind != nil && r.options.Behind(d.At.Sub(x.since)))
	x.machine.Receive(d.At, a, d.Source)
}

func (x *router) check(d *Datagram) (*Advert, error) {
	if d.AH != nil {
		if err := x.ahSequence.check(d, x.Password); err != nil {
			return nil, err
		}
	}
	return x.Check(d)
}

// observe passes an advert to the alarm detector. That includes a rejected advert, if it comes from a router on this
// segment that may believe itself MASTER.
func (r *Runner) observe(x *router, d *Datagram, a *Advert, fault *ParseError) {
	refused, addresses := "", ""
	if a != nil && fault != nil {
		addresses = fault.Reason
	}

	if a == nil {
		if fault.Kind == FaultTTL || fault.Kind == FaultSource || fault.Kind == FaultLength {
			return
		}

		size := d.Source.BitLen() / 8
		a, _ = Parse(d.Payload, size)
		if a == nil {
			return
		}

		refused = fmt.Sprintf("%s: %s", fault.Kind, fault.Reason)
	}

	x.detector.observe(d.At, d.Source, a, refused, addresses, x.Mismatch(d, a))
	r.checkAlarms(x)
}

// warnInterval is the minimum time between two warnings of the same kind for a virtual router.
const warnInterval = 30 * time.Second

func (r *Runner) warn(x *router, kind Fault, text string) {
	if time.Since(x.lastWarned[kind]) < warnInterval {
		return
	}
	x.lastWarned[kind] = time.Now()
	r.options.Log(x.Name, text)
}

// logUnknown logs each foreign virtual router only once, since it is normal for a segment to have some.
func (r *Runner) logUnknown(text string) {
	if r.loggedUnknown[text] || len(r.loggedUnknown) > 1000 {
		return
	}
	r.loggedUnknown[text] = true
	r.options.Log("", text)
}
