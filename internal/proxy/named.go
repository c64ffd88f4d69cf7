package proxy

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery/kubernetes"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/keyring"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// named is all that one configuration lets the helper do. The zero value allows nothing.
type named struct {
	files  map[string]privsep.Rights
	roots  map[string][]string // the folders of "files", with the names in them that may begin with a dot
	ports  map[string]bool
	checks checker.Allowed
	grants []control.Grant
}

func namedBy(c *model.Config) named {
	n := named{map[string]privsep.Rights{}, map[string][]string{}, map[string]bool{}, checker.Allowed{}, grantsOf(c)}
	for _, s := range new(Proxy).services(c) {
		n.ports[s.address] = true
		if path, ok := strings.CutPrefix(s.address, model.UnixPrefix); ok {
			n.allow(privsep.Delete, path)
		}
	}

	n.allow(privsep.Read, c.ACME.CAFile)
	if c.AccessLog.Path != "-" {
		n.allow(privsep.Append, c.AccessLog.Path)
	}

	if c.Peers.Listen.IsValid() {
		key := certs.KeyOf(c.Peers).Path
		n.allow(privsep.Read, key, key+keyring.Next, key+keyring.Retiring)
	}

	for i := range c.Sites {
		site := &c.Sites[i]
		for _, pair := range site.Certificates {
			n.allow(privsep.Read, pair.File, pair.KeyFile)
		}

		n.addGuards(&site.Guards)
		n.addActions(&site.Default)

		for j := range site.Rules {
			n.addGuards(&site.Rules[j].Guards)
			n.addActions(&site.Rules[j].Actions)
		}
	}

	for i := range c.Pools {
		n.addPool(&c.Pools[i])
	}

	return n
}

func (n named) allow(rights privsep.Rights, paths ...string) {
	for _, path := range paths {
		if path != "" {
			n.files[path] |= rights
			n.files[absolute(path)] |= privsep.Look
		}
	}
}

// absolute returns the form in which package certs resolves a path, to see whether a site would serve a key.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

func (n named) addGuards(g *model.Guards) {
	if g.BasicAuth != nil {
		n.allow(privsep.Read, g.BasicAuth.File)
	}
}

func (n named) addActions(a *model.Actions) {
	if a.Answer != nil {
		n.allow(privsep.Read, a.Answer.File)
	}

	for _, page := range a.ErrorPages {
		n.allow(privsep.Read, page.File)
	}

	if a.TryFiles != nil {
		n.allow(privsep.Look, a.TryFiles.Root)
	}
	if a.FastCGI != nil {
		n.allow(privsep.Look, a.FastCGI.Root)
	}

	if f := a.Files; f != nil {
		n.allow(privsep.Look, f.Root)
		if f.OuterLinks {
			n.allow(privsep.Leave, f.Root)
		}

		for _, name := range append([]string{"./.well-known", f.Fallback}, f.Index...) {
			n.roots[f.Root] = append(n.roots[f.Root], strings.Split(name, "/")...)
		}
	}
}

// serves reports whether a visitor could get a file, if no rule were in the way.
func (n named) serves(root, name string) bool {
	dotted, ok := n.roots[root]
	return ok && !slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return strings.HasPrefix(part, ".") && !slices.Contains(dotted, part)
	})
}

func (n named) addPool(p *model.Pool) {
	n.allow(privsep.Read, p.SorryPage)
	if p.TLS != nil {
		n.allow(privsep.Read, p.TLS.CAFile)
	}

	for i := range p.Servers {
		n.allow(privsep.Connect, p.Servers[i].Socket)
		n.addChecks(p.Servers[i].Checks)
	}

	if p.Sorry != nil {
		n.allow(privsep.Connect, p.Sorry.Socket)
	}

	if p.Discover != nil {
		n.addChecks(p.Discover.Server.Checks)
		n.addSource(&p.Discover.Settings.Source)
	}
}

func (n named) addChecks(checks []checker.Check) {
	for i := range checks {
		n.checks.Add(checks[i])
		if checks[i].Dialog != nil {
			n.allow(privsep.Read, checks[i].Dialog.PasswordFile)
		}
	}
}

func (n named) addSource(s *discoverconf.Source) {
	client := func(c discoverconf.HTTPClient) {
		n.allow(privsep.Read, c.CAFile, c.CertFile, c.KeyFile, c.TokenFile, c.PasswordFile)
	}
	n.allow(privsep.Read, s.File)

	if s.URL != nil {
		client(s.URL.HTTPClient)
	}
	if s.Consul != nil {
		client(s.Consul.HTTPClient)
	}
	if s.ZooKeeper != nil {
		n.allow(privsep.Read, s.ZooKeeper.PasswordFile)
	}

	if s.Kubernetes != nil {
		client(s.Kubernetes.HTTPClient)
		if s.Kubernetes.Server == "" {
			n.allow(privsep.Read, kubernetes.Account+"/ca.crt", kubernetes.Account+"/token", kubernetes.Account+"/namespace")
		}
	}
}

// ownRights returns the rights to the proxy's state and socket. --state may name a folder that has other files too.
func (o *helperOptions) ownRights(path string) privsep.Rights {
	store := filepath.Join(o.state, certificatesFolder)
	overrides := filepath.Join(o.state, stateFile)
	folders := []string{store, filepath.Join(o.state, foundFolder, "lists")}
	switch {
	case path != filepath.Clean(path):
	case path == overrides, path == overrides+unreadSuffix, slices.Contains(folders, filepath.Dir(path)):
		return privsep.Read | privsep.Write | privsep.Delete
	case slices.Contains(folders, path):
		return privsep.Mkdir
	case path == o.socket, path == o.state:
		return privsep.Delete
	case path == absolute(store), path == absolute(o.state):
		return privsep.Look
	}

	return 0
}
