package announce

// noteOrigin records whether a static address is the host's own. Only the first call counts.
func (h *Host) noteOrigin(a *Address, hostsOwn bool) {
	if _, known := h.hostsOwn[*a]; known || !a.Static {
		return
	}

	if h.hostsOwn == nil {
		h.hostsOwn = map[Address]bool{}
	}

	h.hostsOwn[*a] = hostsOwn
}

// noteMAC records the MAC of an address's interface, and reports whether it had another at the last call.
func (h *Host) noteMAC(a *Address) (changed bool) {
	link, err := h.link(a.Device)
	if err != nil {
		return false
	}

	if h.macs == nil {
		h.macs = map[Address]string{}
	}

	mac := string(link.Attrs().HardwareAddr)
	was, known := h.macs[*a]
	h.macs[*a] = mac

	return known && was != mac
}
