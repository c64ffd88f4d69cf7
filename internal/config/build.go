// Package config parses keepalived.conf into a model of the director's configuration. The language is that of
// keepalived.conf(5), version 2.2.7.
package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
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
		Config:  &Config{File: file, parts: o.Parts},
		groups:  map[string]*group{},
		files:   map[string]*trackFile{},
		bfds:    map[string]*BFD{},
		marks:   map[uint32]bool{},
		secured: map[string]error{},
	}

	b.Findings = findings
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

	files := map[string]int{}
	for i := range b.Findings {
		f := &b.Findings[i]
		f.Keyword = charset.Readable(f.Keyword)
		f.Reason = charset.Readable(f.Reason)
		if _, ok := files[f.At.File]; !ok {
			files[f.At.File] = len(files)
		}
	}

	slices.SortStableFunc(b.Findings, func(x, y syntax.Finding) int {
		return cmp.Or(cmp.Compare(files[x.At.File], files[y.At.File]), cmp.Compare(x.At.Line, y.At.Line))
	})
	return b.Config, b.Findings, nil
}

// A Builder turns statements into a Config. It tracks the currently open blocks, and what can be resolved only at the
// end of the file. Its exported members serve the parts.
type Builder struct {
	parse.Parser
	Config *Config

	// A part sets these while it reads its block. They change how virtual servers are finished.
	HasLoadReports   bool // weight_by_load can work
	SyncsConnections bool // so lvs_sync_daemon need not carry them
	ChoosesScheduler bool // the part, and not the Builder, warns of a missing lvs_sched

	drover keyword.Table[Builder] // with the keywords of the parts
	parts  []PartBuilder

	virtual     *virtualBuild
	real        *realBuild
	check       *checkBuild
	url         *urlBuild
	file        *trackFile
	servers     []*virtualBuild
	groups      map[string]*group
	localGroups map[string][]LocalAddress
	files       map[string]*trackFile
	bfd         *BFD
	badBFD      bool // its neighbor_ip is invalid, which was reported
	bfds        map[string]*BFD
	marks       map[uint32]bool  // firewall marks that check_via has allocated
	secured     map[string]error // the result of enable_script_security's check, by user and program
	vrrp        *vrrpconf.Builder
	ssl         sslBuild
	sslAt       syntax.Position     // of the SSL block
	sslReported bool                // an error in the SSL block was reported
	proxy       []syntax.Statement  // the blocks of "drover proxy"
	inStatus    []*syntax.Statement // see showErrors

	ipvsNamespace *syntax.Statement // net_namespace_ipvs
}

// A readFunc reads one statement into the Builder.
type readFunc = func(*Builder, *syntax.Statement)

// rootKeywords are the keywords of the file's top level.
var rootKeywords = slices.Concat(rootRows, processRootRows, fullNATRootRows, vrrpRootRows, bfdRootRows, droverRootRows)

var rootRows = keyword.Table[Builder]{
	parse.Row("global_defs", "", func(b *Builder, s *syntax.Statement) {
		parse.Block(b, "global_defs", globalKeywords, s)
	}),
	parse.Row("virtual_server_group", "", (*Builder).readGroup),
	parse.Row("virtual_server", "", (*Builder).readVirtual),
	parse.Row("SSL", "certificates for SSL_GET", (*Builder).readSSL),
	parse.Ignored[Builder]("namespace_with_ipsets", "no ipsets are used"),
	parse.Ignored[Builder]("linkbeat_use_polling", "links are watched by netlink"),
	parse.Ignored[Builder]("child_wait_time", "scripts are the only child processes"),
	parse.Ignored[Builder]("linkbeat_interfaces", "links are watched by netlink"),
	parse.Ignored[Builder]("checker", "there is one process"),
	parse.Ignored[Builder]("vrrp", "there is one process"),
	parse.Row("track_file vrrp_track_file", "for FILE_CHECK and VRRP", (*Builder).readTrackFile),
	parse.Ignored[Builder]("random_seed", "random numbers need no seed"),
	parse.Ignored[Builder]("include_check", "use includer, includem, includew, includeb and includea to say which files must exist"),
	parse.Ignored[Builder]("data_use_instance json_version state_dump_file stats_dump_file json_dump_file debug umask fork_delay timer_expired_backup thread_timer_expired reload_file reload_repeat reload_time_file reload_check_config config_save_dir", "it applies only to keepalived's own processes"),
}

func joined(words []string) string { return strings.Join(words, " ") }
