package config

import (
	"cmp"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// Process holds the settings of the director's process.
type Process struct {
	Namespace    string       // net_namespace, or Options.Namespace; empty: the one that the director is started in
	Instance     string       // the keyword instance: a name for the files and the log
	UsePIDFolder bool         // use_pid_dir
	DumpsByNames bool         // data_use_instance
	Umask        *fs.FileMode // of the dumps; may be nil

	Startup, Shutdown TimedScript

	// Each is the most urgent value that the file has for VRRP, BFD or the checks.
	Nice     int // -20 to 0
	RealTime int // 1 to 99, or 0
	NoSwap   bool
}

// A TimedScript is the startup_script or the shutdown_script.
type TimedScript struct {
	Script  *syntax.Script // may be nil
	timeout time.Duration  // 0: the default
}

// Timeout returns how long the script may run.
func (t TimedScript) Timeout() time.Duration { return cmp.Or(t.timeout, 10*time.Second) }

// Name returns "NAMESPACE_INSTANCE", or the one of the two that is set.
func (p *Process) Name() string {
	return strings.Join(slices.DeleteFunc([]string{p.Namespace, p.Instance}, func(name string) bool {
		return name == ""
	}), "_")
}

// PIDFolder has the PID files of named directors, with a subfolder for each net_namespace.
const PIDFolder = "/run/keepalived"

// PIDFile returns the file that keepalived writes its process ID to, or "" if that is the usual /run/keepalived.pid.
func (p *Process) PIDFile() string {
	if p.Name() == "" && !p.UsePIDFolder {
		return ""
	}
	return filepath.Join(PIDFolder, p.Namespace, choose(p.Instance == "", "keepalived", "keepalived_"+p.Instance)+".pid")
}

// DumpPath returns the path of a dump, given its usual one. As in keepalived, data_use_instance
// renames only the .data files.
func (p *Process) DumpPath(usual string) string {
	if stem, ok := strings.CutSuffix(usual, ".data"); ok && p.DumpsByNames && p.Name() != "" {
		return stem + "." + p.Name() + ".data"
	}
	return usual
}

func ownProcess(b *Builder) *Process { return &b.Config.Global.Process }

var processRootRows = keyword.Table[Builder]{
	parse.Row("net_namespace",
		"NAME of ip netns, which must exist; give commands there: ip netns exec NAME drover status",
		parse.Since("0.4.0", "the director moves to this network namespace, and does not start if it is missing",
			storeName(func(b *Builder) *string { return &ownProcess(b).Namespace }))),
	parse.Row("net_namespace_ipvs", "only the director's own namespace; another is reported as an error, and ignored",
		func(b *Builder, s *syntax.Statement) {
			b.ipvsNamespace = s
		}),
	parse.Row("instance", "NAME for the PID file and the log; a network namespace can still have only one director",
		parse.Since("0.4.0", "the PID file and the log get this name",
			storeName(func(b *Builder) *string { return &ownProcess(b).Instance }))),
	parse.Row("use_pid_dir", "the PID file is in /run/keepalived",
		parse.Since("0.4.0", "the director writes a PID file in /run/keepalived",
			parse.Flag(func(b *Builder) *bool { return &ownProcess(b).UsePIDFolder }))),
}

var processGlobals = keyword.Table[Builder]{
	parse.Row("startup_script", "runs before anything else; the director waits for it",
		parse.Since("0.4.0", "each start of the director runs the script, also in an upgrade",
			parse.Program(func(b *Builder) **syntax.Script { return &ownProcess(b).Startup.Script }))),
	parse.Row("shutdown_script", "runs last, when the VIPs are gone",
		parse.Since("0.4.0", "each stop of the director runs the script, also in an upgrade",
			parse.Program(func(b *Builder) **syntax.Script { return &ownProcess(b).Shutdown.Script }))),
	parse.Row("startup_script_timeout", "1 to 1000 seconds; 10 by default",
		scriptTimeout(func(b *Builder) *TimedScript { return &ownProcess(b).Startup })),
	parse.Row("shutdown_script_timeout", "1 to 1000 seconds; 10 by default",
		scriptTimeout(func(b *Builder) *TimedScript { return &ownProcess(b).Shutdown })),
	parse.Row("data_use_instance", "the .data dumps are named after net_namespace and instance",
		parse.Since("0.4.0", "the .data dumps are named after net_namespace and instance",
			parse.Bool(func(b *Builder) *bool { return &ownProcess(b).DumpsByNames }))),
	parse.Row("umask", "the umask of the dumps. Without it, only root can read them. Scripts get the director's own umask",
		parse.Since("0.5.0", "the dumps, which hold VRRP's passwords, get this umask",
			(*Builder).readUmask)),
	parse.Row("vrrp_priority bfd_priority checker_priority",
		"a nice value from -20 to 19. The whole director gets the lowest of vrrp_priority, "+
			"bfd_priority and checker_priority, if that value is below 0",
		parse.Since("0.4.0", "the director runs with this nice value, if it is below 0",
			func(b *Builder, s *syntax.Statement) {
				if n, ok := b.Number(s, -20, 19); ok {
					ownProcess(b).Nice = min(ownProcess(b).Nice, n)
				}
			})),
	parse.Row("vrrp_rt_priority bfd_rt_priority checker_rt_priority",
		"a real-time priority from 1 to 99. The whole director gets the highest of the "+
			"three rt_priority values, except while it needs over half a CPU",
		parse.Since("0.4.0", "the director runs with a real-time priority",
			func(b *Builder, s *syntax.Statement) {
				if n, ok := b.Number(s, 1, 99); ok {
					ownProcess(b).RealTime = max(ownProcess(b).RealTime, n)
				}
			})),
	parse.Row("vrrp_no_swap bfd_no_swap checker_no_swap", "the memory that the director uses stays in RAM",
		parse.Since("0.4.0", "the director locks its memory in RAM",
			parse.Flag(func(b *Builder) *bool { return &ownProcess(b).NoSwap }))),
	parse.Ignored[Builder]("vrrp_rlimit_rtime vrrp_rlimit_rttime bfd_rlimit_rtime bfd_rlimit_rttime "+
		"checker_rlimit_rtime checker_rlimit_rttime",
		"the kernel would kill the director at this limit; a busy director gives up its real-time priority instead"),
	parse.Ignored[Builder]("vrrp_cpu_affinity bfd_cpu_affinity checker_cpu_affinity",
		"it would confine the whole director; systemd's CPUAffinity does that"),
}

// storeName returns a readFunc for a name that becomes part of a path. The first one counts.
func storeName(at func(*Builder) *string) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		switch name := b.Text(s); {
		case name == "":
		case !IsFileName(name):
			b.Errorf(s, "%q: expected a name, not a path: it is ignored", name)
		case *at(b) != "":
			b.Errorf(s, "it is already set: this one is ignored")
		default:
			*at(b) = name
		}
	}
}

// IsFileName reports whether name can be the name of a namespace or an instance.
func IsFileName(name string) bool { return !strings.Contains(name, "/") && name != "." && name != ".." }

func scriptTimeout(at func(*Builder) *TimedScript) readFunc {
	return func(b *Builder, s *syntax.Statement) {
		if n, ok := b.Number(s, 1, 1000); ok {
			at(b).timeout = time.Duration(n) * time.Second
		}
	}
}

// finishProcess applies Options.Namespace, and reports a net_namespace_ipvs that names another
// namespace. Without a name, that keyword means the namespace in which the director is started.
func (b *Builder) finishProcess(namespace string) {
	p := ownProcess(b)
	p.Namespace = cmp.Or(namespace, p.Namespace)
	if s := b.ipvsNamespace; s != nil && joined(s.Values()) != p.Namespace {
		b.Errorf(s,
			"Drover can't keep the services in another network namespace than VRRP and the "+
				"checks: it is ignored; run a director in each, with --vrrp and --check")
	}
}

func (p *Writer) ownProcess(s *Process) {
	p.Value("network namespace", s.Namespace)
	p.Value("instance", s.Instance)
	p.timedScript("startup script", s.Startup)
	p.timedScript("shutdown script", s.Shutdown)
	p.Value("nice", s.Nice)
	p.Value("realtime priority", s.RealTime)
	p.Value("no swap", s.NoSwap)
}

func (p *Writer) timedScript(name string, t TimedScript) {
	if t.Script != nil {
		p.Value(name, t.Script)
		p.Value(name+" timeout", t.Timeout())
	}
}
