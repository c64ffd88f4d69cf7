// Package fleet builds a lab whose directors are all active: a real BGP router spreads the clients over them.
//
//	client -- router -- front{director1 ... directorN, rs1, rs2, rs3}
package fleet

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// The AS numbers are for documentation (RFC 5398).
const (
	RouterAS   = 64496
	DirectorAS = 64497
)

// Config describes a fleet. The zero value of each field stands for its default.
type Config struct {
	Lab    lab.Config // three directors and the layout lab.Router by default
	Router Router     // Bird
	// Password is the sessions' MD5 password, or empty.
	Password string
	// GracefulRestart makes the router keep the routes of a director that asks for it.
	GracefulRestart bool
	Settings
}

// Settings are the lines that vary in a director's keepalived.conf.
type Settings struct {
	Service  string   // in each virtual_server; "lvs_sched mh" with mh-port by default
	Servers  []string // the nodes that are its real servers; nil: lab.Servers
	Neighbor string   // in each neighbor block; "bfd" by default
	BGP      string   // in the bgp block
	Drover   string   // in the drover block
	More     string   // at the end of the file
	NoSync   bool
	LocalOf  string // with lab.FNAT: the director whose local addresses it gets; by default its own
}

// A Fleet is a lab with a running router.
type Fleet struct {
	*lab.Lab
	Directors []string // the nodes

	config Config
}

// Up builds the lab, starts the router, and writes each director's file. It starts no director: see Join. Down removes
// everything.
func Up(ctx context.Context, c Config) (*Fleet, error) {
	c.Lab.Active = true
	c.Lab.Directors = cmp.Or(c.Lab.Directors, 3)
	c.Lab.Layout = cmp.Or(c.Lab.Layout, lab.Router)

	l, err := lab.Up(ctx, c.Lab)
	if err != nil {
		return nil, err
	}

	f := &Fleet{Lab: l, Directors: l.Topology.DirectorNodes(), config: c}
	err = errors.Join(
		os.WriteFile(f.File("sync.key"), []byte(rand.Text()+rand.Text()+"\n"), 0o600),
		os.WriteFile(f.File("bgp.password"), []byte(c.Password+"\n"), 0o600),
		f.Write(c.Settings, f.Directors...),
	)
	if err == nil {
		err = f.startRouter(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, l.Down())
	}

	return f, nil
}

// File returns the path of a file in the lab's folder.
func (f *Fleet) File(name string) string { return filepath.Join(f.Folder(), name) }

// Services returns port 80 of each VIP.
func (f *Fleet) Services() (all []netip.AddrPort) {
	for _, vip := range f.Topology.VIPs {
		all = append(all, netip.AddrPortFrom(vip, 80))
	}
	return all
}

// Join starts directors, and waits until the router has a route to each VIP through each of them.
func (f *Fleet) Join(ctx context.Context, directors ...string) error {
	for _, node := range directors {
		if err := f.StartServer(ctx, node); err != nil {
			return fmt.Errorf("start %s: %w", node, err)
		}
	}
	return f.AwaitRoutes(ctx, true, directors...)
}

// Write writes the keepalived.conf of directors. One that runs needs `drover reload`.
func (f *Fleet) Write(s Settings, directors ...string) error {
	for _, node := range directors {
		if err := os.WriteFile(f.DirectorFile(node), []byte(block("global_defs", "router_id "+node)+f.localGroup(cmp.Or(s.LocalOf, node))+f.Text(s)), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Text returns a keepalived.conf, which is the same for all directors.
func (f *Fleet) Text(s Settings) string {
	var neighbors, services, sync string
	s.Neighbor = cmp.Or(s.Neighbor, "bfd")
	if f.config.Password != "" {
		s.Neighbor = "password_file " + f.File("bgp.password") + "\n" + s.Neighbor
	}
	if s.Servers == nil {
		s.Servers = lab.Servers
	}

	for _, vip := range f.Topology.VIPs {
		neighbors += block("neighbor "+f.Front(lab.Gate, vip).String(), fmt.Sprint("remote_as ", RouterAS), s.Neighbor)

		lines := []string{cmp.Or(s.Service, "lvs_sched mh\nmh-port"), "lvs_method " + strings.ToUpper(string(f.Config.Mode)), "protocol TCP", "delay_loop 1"}
		if f.Config.Mode == lab.FNAT {
			lines = append(lines, "laddr_group_name "+LocalGroup)
		}

		for _, rs := range s.Servers {
			lines = append(lines, block(fmt.Sprintf("real_server %v 80", f.Topology.Addr(rs, familyOf(vip))), block("TCP_CHECK")))
		}

		services += block(fmt.Sprintf("virtual_server %v 80", vip), lines...)
	}

	if !s.NoSync {
		sync = block("connection_sync", "interface eth0", "key_file "+f.File("sync.key"))
	}

	return block("drover", block("bgp", fmt.Sprint("local_as ", DirectorAS), neighbors, s.BGP), sync, s.Drover) + services + s.More
}

// block formats a block of keepalived.conf, with its content indented.
func block(head string, content ...string) string {
	text := head + " {\n"
	for _, lines := range content {
		for line := range strings.Lines(lines) {
			text += "    " + strings.TrimSuffix(line, "\n") + "\n"
		}
	}

	return text + "}\n"
}

// Front returns a node's address on the directors' network, of the same family as like.
func (f *Fleet) Front(node string, like netip.Addr) netip.Addr {
	port, _ := f.Topology.Port(node, "front")
	for _, a := range port.Addrs {
		if a.Addr().Is4() == like.Is4() {
			return a.Addr()
		}
	}

	return netip.Addr{}
}

func familyOf(a netip.Addr) lab.Family {
	if a.Is4() {
		return lab.V4
	}
	return lab.V6
}
