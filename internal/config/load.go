// Package config parses keepalived.conf into a model of the director's configuration. The language is described in
// keepalived.conf(5), version 2.2.7.
package config

import (
	"cmp"
	"net"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// Options configures Load.
type Options struct {
	ID    string         // -i: the lines that begin with @ID are read
	Watch syntax.Watcher // may be nil
	// Namespace is -s, which replaces net_namespace.
	Namespace string
	// Parts are Drover's own blocks. Any other is an unknown keyword, so the program calls parts.Load, which sets them.
	Parts []*Part
	// HasInterface reports whether the machine has an interface. If it is nil, Load does not check interface names.
	HasInterface func(name string) bool
	// CheckProxy returns the findings of the blocks of "drover proxy". If it is nil, Load accepts them unread.
	CheckProxy func(blocks []syntax.Statement) []syntax.Finding
}

// Load reads a keepalived.conf and builds its Config. It also returns the errors, warnings and notes (findings) in file
// order; the Config can be used despite them. The error is non-nil only if the file can't be read at all.
func Load(file string, o Options) (*Config, []syntax.Finding, error) {
	statements, findings, err := syntax.Read(file, syntax.Options{ID: o.ID, Watch: o.Watch})
	if err != nil {
		return nil, findings, err
	}

	b := &Builder{
		Config:         &Config{File: file, parts: o.Parts},
		groups:         map[string]*group{},
		files:          map[string]*trackFile{},
		bfds:           map[string]*BFD{},
		marks:          map[uint32]bool{},
		securityErrors: map[string]error{},
	}

	b.Findings = findings
	b.ignoreFailedIncludes(findings)
	b.OnUnknown = b.ignoreUnknown
	b.Config.Global = defaultGlobal()
	b.Config.written = makeNamesReadable(statements)
	b.beginVRRP()
	b.beginParts(o.Parts)

	parse.Lines(b, "", rootKeywords, statements)
	if err := b.Err(); err != nil {
		return nil, nil, err
	}

	b.finish()
	b.finishProcess(o.Namespace)

	if o.CheckProxy != nil && len(b.proxy) > 0 {
		for _, f := range o.CheckProxy(b.proxy) {
			b.Add(f)
		}
	}

	b.warnInsecure()
	b.warnFlawedScripts()

	if o.HasInterface != nil {
		b.Config.lacksInterface = b.vrrp.WarnMissingInterfaces(o.HasInterface)
	}

	b.Config.LeftOut = b.LeftOut
	b.Config.newEffects = b.NewEffects

	for i := range b.Findings {
		f := &b.Findings[i]
		f.Keyword = charset.Readable(f.Keyword)
		f.Reason = charset.Readable(f.Reason)
	}
	sortFindings(b.Findings)

	return b.Config, b.Findings, nil
}

// finish runs after the whole file is read. It applies inherited settings and checks the blocks against each other.
func (b *Builder) finish() {
	b.finishParts(BeforeServers)

	seen := map[lvs.ServiceKey]syntax.Position{}
	for _, v := range b.servers {
		if v.broken {
			b.Warn(v.At, "virtual_server", "%s is not loaded", v.title())
			continue
		}

		if b.finishVirtual(v, seen) {
			b.Config.VirtualServers = append(b.Config.VirtualServers, v.VirtualServer)
		}
	}
	b.finishParts(AfterServers)

	// An allow line needs a VIP with no_accept, so VRRP comes first.
	b.finishVRRP()
	b.finishAllow()
	b.finishParts(AfterVRRP)
	b.finishParts(AfterParts)

	// The local addresses depend on the final virtual servers, and on which of them BGP announces.
	b.dropServersFromLocal()
	b.placeLocal()

	b.leaveOutMistakes()
}

// HostInterfaces returns an Options.HasInterface for this machine. It lists the interfaces once, at its first call, so
// each Load needs a new one. If they can't be listed, it reports none as missing.
func HostInterfaces() func(name string) bool {
	list := sync.OnceValues(func() (map[string]bool, error) {
		all, err := net.Interfaces()
		names := make(map[string]bool, len(all))
		for _, i := range all {
			names[i.Name] = true
		}
		return names, err
	})

	return func(name string) bool {
		names, err := list()
		return err != nil || names[name]
	}
}

// sortFindings sorts by file and line. The files stay in the order of their first findings.
func sortFindings(findings []syntax.Finding) {
	rank := map[string]int{}
	for _, f := range findings {
		if _, ok := rank[f.At.File]; !ok {
			rank[f.At.File] = len(rank)
		}
	}

	slices.SortStableFunc(findings, func(x, y syntax.Finding) int {
		return cmp.Or(cmp.Compare(rank[x.At.File], rank[y.At.File]), cmp.Compare(x.At.Line, y.At.Line))
	})
}
