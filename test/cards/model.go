package cards

// A Hook is "xdp" or "tc". The model shares no code with the data path, so that it can disagree.
type Hook string

// The hooks.
const (
	XDP Hook = "xdp"
	TC  Hook = "tc"
)

// Hooks are those of the director's interfaces towards the client and towards the server, which may be the same.
type Hooks struct{ Front, Back Hook }

// HooksAtLoad returns the hooks that the layout should get.
func (l Layout) HooksAtLoad() Hooks { return l.hooksAt(l.MTU) }

// HooksAfterEvent returns the hooks that it should have in the end. A larger MTU can cost an interface its XDP.
// A smaller one doesn't bring XDP, because attaching it would reset the link.
func (l Layout) HooksAfterEvent() Hooks { return l.hooksAt(max(l.MTU, l.FinalMTU())) }

func (l Layout) hooksAt(mtu int) Hooks {
	front := l.hookOf(l.Card, mtu)
	if l.VLANs && !l.VLANXDP || l.Bridge {
		front = TC
	}

	switch {
	case l.Back != "":
		return Hooks{Front: front, Back: l.hookOf(l.Back, mtu)}
	case l.VLANXDP: // the bridge is on the client's VLAN alone
		return Hooks{Front: front, Back: l.hookOf(l.Card, mtu)}
	}

	return Hooks{Front: front, Back: front}
}

// hookOf returns the hook of a card, or of a bond of such cards.
func (l Layout) hookOf(card Card, mtu int) Hook {
	hasXDP := card == IGB || card == Virtio                              // Drover doesn't trust that of vmxnet3
	keepsXDP := card == Virtio && l.Kernel != "6.1" && l.MTU == Standard // when its MTU rises

	if hasXDP && (mtu == Standard || keepsXDP) {
		return XDP
	}
	return TC
}

// A Path says which hook takes a packet, and which one sends it on.
type Path struct{ In, Out Hook }

// Path returns the path of a client's packet. Of these cards, XDP sends only by those that run XDP themselves.
func (h Hooks) Path() Path {
	if h.Front == XDP {
		return Path{In: XDP, Out: h.Back}
	}
	return Path{In: TC, Out: TC}
}

// ReplyPath returns the path of a server's reply with NAT. XDP sends by a VLAN only what has come by a VLAN.
func (l Layout) ReplyPath(h Hooks) Path {
	if l.VLANs && l.Back != "" {
		return Path{In: h.Back, Out: TC}
	}
	return Hooks{Front: h.Back, Back: h.Front}.Path()
}
