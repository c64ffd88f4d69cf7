package verdict

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
)

var (
	labs     atomic.Int64             // numbers them
	building = make(chan struct{}, 2) // the kernel's verifier takes most of a trial's CPU time
)

// build makes the scenario's site. If r.lab is set afterwards, the caller takes it down.
func (r *rig) build() (err error) {
	building <- struct{}{}
	defer func() { <-building }()

	s := r.Site
	name := fmt.Sprintf("%sv%d", leftover.Prefix(), labs.Add(1))
	r.lab, err = lab.Up(r.ctx, lab.Config{Name: name, Mode: s.Mode, Layout: s.Layout, Family: s.Family, Program: program})
	if err != nil {
		return err
	}

	for _, step := range []func() error{r.wire, r.startServers, r.startDrover} {
		if err := step(); err != nil {
			return err
		}
	}

	return nil
}

// wire makes all nodes send whole packets, as on a wire, and adds the clients' addresses. Replies
// to forged addresses vanish.
func (r *rig) wire() error {
	for _, p := range r.lab.Topology.Ports {
		err := r.lab.Do(p.Node, func() error {
			link, err := netlink.LinkByName(p.Interface)
			if err != nil {
				return err
			}
			return netlink.LinkSetGSOMaxSegs(link, 1)
		})
		if err != nil {
			return err
		}
	}

	var batch strings.Builder
	for _, a := range append(r.Site.clients(), r.Site.strangers()...) {
		fmt.Fprintf(&batch, "address add %v dev eth0 %s\n", single(a), inFamily(r.Site, "", "nodad"))
	}

	return errors.Join(
		r.shell(lab.Client, "ip -batch - <<END\n"+batch.String()+"END"),
		r.shell(lab.Gate, fmt.Sprint("ip route add blackhole ", r.Site.outsiders(128, 7))),
	)
}

// startServers replaces the lab's server processes with the site's own.
func (r *rig) startServers() error {
	for _, node := range lab.Servers {
		if err := r.lab.KillServer(r.ctx, node); err != nil {
			return err
		}
	}

	for _, node := range r.Site.Servers {
		r.servers[node] = r.newServer(node)
		if err := r.servers[node].become(Application{}); err != nil {
			return err
		}
	}

	return nil
}

// shell runs a script on a node.
func (r *rig) shell(node, script string) error {
	return r.lab.Do(node, func() error {
		if out, err := r.lab.Command(r.ctx, "sh", "-ec", script).CombinedOutput(); err != nil {
			return fmt.Errorf("%s on %s: %w: %s", script, node, err, out)
		}
		return nil
	})
}
