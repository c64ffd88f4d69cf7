package filesync

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Config is the block files of drover.conf.
type Config struct {
	Name           string // of this server; "": detect it from the addresses or the host name
	Servers        []Server
	Trees          []Tree
	AuthorizedKeys string
	HostKey        string // a pattern of paths
}

// A Server is a machine that holds copies of trees.
type Server = wire.FileServer

// A Tree is a folder that several servers keep the same.
type Tree struct {
	replica.Rules
	Receivers []string // empty: all servers
}

func (t *Tree) isOn(server string) bool {
	return len(t.Receivers) == 0 || server == t.Origin || slices.Contains(t.Receivers, server)
}

// terms returns, as text, the tree's settings that must be equal on all servers. If they differed, a receiver would
// treat the files that the origin excludes as local changes.
func (t *Tree) terms() string {
	if t.Shared { // an agent that does not know this kind has other terms, and refuses
		return fmt.Sprintf("shared (needs a Drover after 0.2.0), exclude %q", t.Exclude)
	}
	return fmt.Sprintf("merge %t, exclude %q", t.Merge, t.Exclude)
}

var validName = lazy.Compile(`^[A-Za-z0-9][\w.-]{0,62}$`)

func checkName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%q: expected a name of letters, digits, dots, dashes and underscores", name)
	}
	return nil
}

func (c *Config) check() error {
	if len(c.Servers) < 2 || len(c.Trees) == 0 {
		return errors.New("expected at least two server lines and a tree in it")
	}

	if c.Name != "" {
		if _, err := findServer(c.Servers, c.Name); err != nil {
			return fmt.Errorf("name: %w", err)
		}
	}

	for _, t := range c.Trees {
		if err := c.checkTree(&t); err != nil {
			return fmt.Errorf("tree %s: %w", t.Name, err)
		}
	}

	return nil
}

func (c *Config) checkTree(t *Tree) error {
	for _, name := range append([]string{t.Origin}, t.Receivers...) {
		if _, err := findServer(c.Servers, name); err != nil {
			return err
		}
	}

	if !slices.ContainsFunc(c.Servers, func(s Server) bool { return s.Name != t.Origin && t.isOn(s.Name) }) {
		return errors.New("expected a receiver other than the origin")
	}

	for _, o := range c.Trees {
		switch inner := strings.TrimPrefix(o.Path, t.Path+"/"); {
		case !slices.ContainsFunc(c.Servers, func(s Server) bool { return t.isOn(s.Name) && o.isOn(s.Name) }):
		case disk.Within(o.Work, t.Path):
			return fmt.Errorf("the work_folder %s is inside it, where visitors could read it", o.Work)
		case o.Name == t.Name:
		case o.Path == t.Path:
			return fmt.Errorf("the tree %s has the same path", o.Name)
		case inner != o.Path && !t.Excludes(inner):
			return fmt.Errorf("the tree %s is inside it: add exclude /%s", o.Name, inner)
		}
	}

	return nil
}

func findServer(servers []Server, name string) (Server, error) {
	var names []string
	for _, s := range servers {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}

	return Server{}, fmt.Errorf("unknown server %q: expected %s", name, strings.Join(names, " or "))
}

// self returns the name of the configured server that this machine is. Unless Name is set, it matches the local
// addresses, and then the host name.
func (c *Config) self() (string, error) {
	if c.Name != "" {
		return c.Name, nil
	}

	own, _ := net.InterfaceAddrs() // the host name may still match
	host, _ := os.Hostname()
	short := func(name string) string { return strings.Split(name, ".")[0] }
	var byAddress, byName []string
	for _, s := range c.Servers {
		ip := net.ParseIP(s.Address.Host)
		if slices.ContainsFunc(own, func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.Equal(ip) }) {
			byAddress = append(byAddress, s.Name)
		}
		if short(host) == short(s.Name) || ip == nil && short(host) == short(s.Address.Host) {
			byName = append(byName, s.Name)
		}
	}

	for _, found := range [][]string{byAddress, byName} {
		if len(found) == 1 {
			return found[0], nil
		}
	}

	return "", errors.New("can't tell from its addresses or host name which server this is: add name NAME to the block files")
}
