package vrrp

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// checkLink opens a virtual router's sockets, or records why its interface is not usable.
func (r *Runner) checkLink(x *router) {
	link := r.links[x.Interface]
	x.index = link.Index
	x.linkFault = ""
	x.machine.settings.Source = r.source(x)

	err := r.usable(x, link)
	if err == nil {
		err = r.open(x)
	}
	if err != nil {
		x.linkFault = err.Error()
	}
}

func (r *Runner) usable(x *router, link Link) error {
	switch {
	case x.Interface == "" && (len(x.Peers) == 0 || !x.Source.IsValid()):
		return errors.New("it has no interface")
	case !link.Up && (!x.Untracked || link.Index == 0):
		return errors.New(cmp.Or(x.Interface, "this host") + " " + link.Reason)
	case !r.source(x).IsValid() && x.IPv6:
		return fmt.Errorf("%s has no link-local IPv6 address", x.Interface)
	case !r.source(x).IsValid():
		return fmt.Errorf("%s has no IPv4 address", x.Interface)
	case x.TrackSource && x.Source.IsValid() && !slices.Contains(link.All, x.Source):
		return fmt.Errorf("%s does not have %s", cmp.Or(x.Interface, "this host"), x.Source)
	}

	return nil
}

func (r *Runner) open(x *router) error {
	for _, key := range x.socketKeys() {
		w := r.sockets[key]
		if w == nil {
			conn, err := r.options.Open(key)
			if err != nil {
				return err
			}

			w = &socket{conn}
			r.sockets[key] = w

			go r.loop.Read(func() (arrival, error) {
				d, err := conn.Receive()
				return arrival{key, w, d}, err
			})
		}

		if len(x.Peers) > 0 {
			continue
		}

		if err := w.conn.Join(x.Instance.Group); err != nil {
			return err
		}
	}

	return nil
}

// closeUnused closes the sockets that no virtual router uses.
func (r *Runner) closeUnused() {
	used := make(map[SocketKey]bool, len(r.sockets))
	for _, x := range r.routers {
		for _, key := range x.socketKeys() {
			used[key] = true
		}
	}

	for key, w := range r.sockets {
		if !used[key] {
			w.conn.Close()
			delete(r.sockets, key)
		}
	}
}
