package vrrp

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// checkLink opens a virtual router's sockets, or records why its interface is not usable.
func (r *Runner) checkLink(vr *router) {
	link := r.links[vr.Interface]
	vr.index = link.Index
	vr.linkFault = ""
	vr.machine.settings.Source = r.source(vr)

	err := r.linkError(vr, link)
	if err == nil {
		err = r.open(vr)
	}
	if err != nil {
		vr.linkFault = err.Error()
	}
}

// linkError returns the reason why a router can't send adverts on link, or nil if it can.
func (r *Runner) linkError(vr *router, link Link) error {
	switch {
	case vr.Interface == "" && (len(vr.Peers) == 0 || !vr.Source.IsValid()):
		return errors.New("it has no interface")
	case !link.Up && (!vr.Untracked || link.Index == 0):
		return errors.New(cmp.Or(vr.Interface, "this host") + " " + link.Reason)
	case !r.source(vr).IsValid() && vr.IPv6:
		return fmt.Errorf("%s has no link-local IPv6 address", vr.Interface)
	case !r.source(vr).IsValid():
		return fmt.Errorf("%s has no IPv4 address", vr.Interface)
	case vr.TrackSource && vr.Source.IsValid() && !slices.Contains(link.All, vr.Source):
		return fmt.Errorf("%s does not have %s", cmp.Or(vr.Interface, "this host"), vr.Source)
	}

	return nil
}

// open opens the sockets that a router needs, and joins its multicast group unless it has unicast peers.
func (r *Runner) open(vr *router) error {
	for _, key := range vr.socketKeys() {
		sock, err := r.openSocket(key)
		if err != nil {
			return err
		}

		if len(vr.Peers) > 0 {
			continue
		}

		if err := sock.conn.Join(vr.Instance.Group); err != nil {
			return err
		}
	}

	return nil
}

// openSocket returns the socket with the given key. On first use, it opens the socket and starts reading from it.
func (r *Runner) openSocket(key SocketKey) (*socket, error) {
	if sock := r.sockets[key]; sock != nil {
		return sock, nil
	}

	conn, err := r.options.Open(key)
	if err != nil {
		return nil, err
	}

	sock := &socket{conn}
	r.sockets[key] = sock

	go r.loop.Read(func() (arrival, error) {
		d, err := conn.Receive()
		return arrival{key, sock, d}, err
	})

	return sock, nil
}

// closeUnused closes the sockets that no virtual router uses.
func (r *Runner) closeUnused() {
	used := make(map[SocketKey]bool, len(r.sockets))
	for _, vr := range r.routers {
		for _, key := range vr.socketKeys() {
			used[key] = true
		}
	}

	for key, sock := range r.sockets {
		if !used[key] {
			sock.conn.Close()
			delete(r.sockets, key)
		}
	}
}
