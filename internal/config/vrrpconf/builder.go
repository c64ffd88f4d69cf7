// Package vrrpconf reads the VRRP blocks of keepalived.conf: instances and sync groups, with their addresses, routes,
// rules and trackers. Package config drives it, and has the result as Config.VRRP.
package vrrpconf

import (
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Options connects a Builder to the rest of the file. All fields are required.
type Options struct {
	// FileWeight and BFDWeight return the default weight of a track_file, and of a bfd_instance
	// that VRRP may use. The last result is false if the file has not defined the name so far.
	FileWeight, BFDWeight func(name string) (weight int, reverse, ok bool)
	// Insecure returns why enable_script_security forbids running a program as a user, or nil.
	Insecure func(program, user string) error
	// WrittenNames has the original bytes of each name that was made readable.
	WrittenNames map[string]string
}

// A Builder reads the statements of RootKeywords and GlobalKeywords into a VRRP.
type Builder struct {
	*parse.Parser
	options Options
	result  Result

	// The blocks that are being read.
	instance  *instanceBuild
	group     *groupBuild
	script    *TrackScript
	badUser   bool // the script's user does not exist
	process   *TrackProcess
	garpGroup *GARPGroup
	garpSet   bool // the garp_group has an interval

	// What Finish resolves.
	instances []*instanceBuild
	groups    []*groupBuild
	garp      garpBuild // of global_defs
	minGARP   bool
	smtpAlert bool
	dropped   []droppedTracker

	interfaces           []interfaceUse
	assigned4, assigned6 int // how many rules have had no preference
}

// A readFunc reads one statement into the Builder.
type readFunc = func(*Builder, *syntax.Statement)

// A Result is what a Builder has read.
type Result struct {
	VRRP // without Files, which the health checks share

	StartupDelay time.Duration // vrrp_startup_delay
	// IgnoredNoPreempt has the instances whose nopreempt has no effect, because they have state MASTER.
	IgnoredNoPreempt []*Instance
	// Corrected has the lines whose meaning a release has changed, where VRRP.Corrections can't see that in the model.
	Corrected parse.NewEffects
}

// NewBuilder returns a Builder that reports to p.
func NewBuilder(p *parse.Parser, o Options) *Builder {
	b := &Builder{Parser: p, options: o}
	b.result.Defaults = defaultVRRP()
	return b
}

// Sections returns the documentation of the blocks of VRRP.
func Sections() []keyword.Section {
	return []keyword.Section{
		instanceKeywords.Section("vrrp_instance"),
		authenticationKeywords.Section("authentication"),
		syncGroupKeywords.Section("vrrp_sync_group"),
		vrrpScriptKeywords.Section("vrrp_script"),
		trackProcessKeywords.Section("vrrp_track_process"),
		trackGroupKeywords.Section("track_group"),
		garpKeywords.Section("garp_group"),
	}
}
