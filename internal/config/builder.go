package config

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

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
	vrrp   *vrrpconf.Builder

	// The blocks that are being read.
	virtual *virtualBuild
	real    *realBuild
	check   *checkBuild
	url     *urlBuild
	file    *trackFile
	bfd     *BFD
	badBFD  bool // its neighbor_ip is invalid, which was reported

	// The blocks that others refer to by name.
	groups      map[string]*group
	localGroups map[string][]LocalAddress
	files       map[string]*trackFile
	bfds        map[string]*BFD

	ssl         sslBuild
	sslAt       syntax.Position // of the SSL block
	sslReported bool            // an error in the SSL block was reported

	marks          map[uint32]bool  // firewall marks that check_via has allocated
	securityErrors map[string]error // the result of enable_script_security's check, by user and program

	// What is resolved at the end of the file.
	servers       []*virtualBuild
	proxy         []syntax.Statement  // the blocks of "drover proxy"
	inStatus      []*syntax.Statement // see showErrors
	ipvsNamespace *syntax.Statement   // net_namespace_ipvs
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
	parse.Ignored[Builder]("include_check",
		"use includer, includem, includew, includeb and includea to say which files must exist"),
	parse.Ignored[Builder]("data_use_instance json_version state_dump_file stats_dump_file json_dump_file debug "+
		"umask fork_delay timer_expired_backup thread_timer_expired reload_file reload_repeat "+
		"reload_time_file reload_check_config config_save_dir",
		"it applies only to keepalived's own processes"),
}

func joined(words []string) string { return strings.Join(words, " ") }
