package directorcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/configcmd"
	"github.com/drover-lvs/drover/internal/cli/daemonlog"
	"github.com/drover-lvs/drover/internal/cli/datapathcmd"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
	"github.com/drover-lvs/drover/internal/director"
	"github.com/drover-lvs/drover/internal/director/snmp"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// directorFlags holds the flags of `drover director`, most of which are keepalived's.
type directorFlags struct {
	file, id, pid, metrics  string
	interfaces              []string
	dataPath                datapathcmd.KindFlag
	snmp                    snmp.Flags
	vrrpOnly, checkOnly     bool
	console, detail, dump   bool
	test, host, stay, clear bool
	namespace, umask        string
}

// DaemonCommand returns `drover director`, the daemon that runs health checks and VRRP from a keepalived.conf.
func DaemonCommand(env *ui.Env) *cobra.Command {
	var f directorFlags
	cmd := &cobra.Command{
		Use:   "director",
		Short: "Run health checks and VRRP from a keepalived.conf",
		Long: `Check the real servers of a keepalived.conf, and balance to those that answer.

The director stays in the foreground. SIGHUP reloads the file; if the new one
can't be used, the old configuration stays in force. SIGTERM ends the director,
but the data path keeps the services and goes on forwarding, unless
lvs_flush_on_stop is set. --clear removes the services that an ended director
has left. Services that you made with ipvsadm are not touched.

Exit status: 0 after SIGTERM, 1 on an error, 2 for wrong usage or a
configuration that can't be used. With -t it is that of "drover config check".`,
		Args: usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !config.IsFileName(f.namespace) {
				return usage.Errorf("--namespace %s: expected a name that ip netns lists", f.namespace)
			}

			if err := conffile.EnterNamespace(env, f.namespace); err != nil && !f.test { // the check reports it
				return err
			}

			warnOfKeepalivedOptions(env, cmd.Flags())
			if f.vrrpOnly && f.checkOnly {
				return usage.Errorf("--vrrp and --check: expected only one of them")
			}
			if f.host && !f.test {
				return usage.Errorf("--host: expected it with -t")
			}
			if f.clear {
				return clearDirector(env)
			}

			return runDirector(cmd.Context(), env, &f)
		},
	}

	flags := cmd.Flags()
	flags.StringVarP(&f.file, "use-file", "f", conffile.Director, "configuration file")
	flags.StringVarP(&f.id, "config-id", "i", "", "also read the lines that begin with @ID")
	flags.StringVarP(&f.pid, "pid", "p", "", "write the process ID to this file")
	flags.StringVarP(&f.namespace, "namespace", "s", "", "run in this network namespace, whatever net_namespace says")
	flags.BoolVarP(&f.vrrpOnly, "vrrp", "P", false, "run only VRRP")
	flags.BoolVarP(&f.checkOnly, "check", "C", false, "run only the health checks")
	flags.BoolVarP(&f.console, "log-console", "l", false, "log readable text, even if the log is not a terminal")
	flags.BoolVarP(&f.detail, "log-detail", "D", false, "log details for debugging")
	flags.BoolVarP(&f.stay, "dont-fork", "n", false,
		"accepted for keepalived's sake: the director always stays in the foreground")
	flags.BoolVarP(&f.dump, "dump-conf", "d", false, "first print the configuration in the format of keepalived's dump")
	flags.BoolVarP(&f.test, "config-test", "t", false, "check the configuration and exit")
	flags.BoolVar(&f.host, "host", false, "with -t: "+configcmd.HostUsage)

	for _, other := range []struct{ name, short string }{{"log-facility", "S"}, {"vrrp_pid", "r"}, {"checkers_pid", "c"}} {
		flags.StringP(other.name, other.short, "", "accepted for keepalived's sake, without effect")
	}

	flags.BoolP("no-syslog", "G", false, "accepted for keepalived's sake, without effect")
	flags.BoolVarP(&f.snmp.All, "snmp", "x", false, "serve all of keepalived's MIBs through snmpd")
	flags.StringVarP(&f.snmp.Socket, "snmp-agent-socket", "A", "", "snmpd's AgentX socket, in place of snmp_socket")
	flags.StringVarP(&f.umask, "umask", "u", "", "umask of the dumps, in place of the keyword umask")
	addKeepalivedOptions(flags)
	flags.StringVar(&f.metrics, "metrics", "", "serve Prometheus metrics at HOST:PORT, a loopback address")
	flags.StringSliceVar(&f.interfaces, "interface", nil,
		"interfaces for the data path, if it is not loaded yet (default: as datapath load)")
	f.dataPath.AddTo(flags)
	flags.BoolVar(&f.clear, "clear", false, "remove the services that an ended director has left, and exit")

	return cmd
}

func runDirector(ctx context.Context, env *ui.Env, f *directorFlags) error {
	if f.test {
		return configcmd.Check(ctx, env, &configcmd.CheckOptions{
			File:      f.file,
			ID:        f.id,
			Namespace: f.namespace,
			Host:      f.host,
			VRRPOnly:  f.vrrpOnly,
			CheckOnly: f.checkOnly,
			DataPath:  f.dataPath.Kind,
		})
	}

	logger, closeLog := daemonlog.Open(env, daemonlog.Options{Console: f.console, Detail: f.detail})
	defer closeLog()

	loader := &configfile.Loader{
		File:      f.file,
		ID:        f.id,
		VRRPOnly:  f.vrrpOnly,
		CheckOnly: f.checkOnly,
		Notes:     f.detail,
		Log:       logger,
	}

	loader.CheckProxy = proxyconf.Check
	loader.Namespace = f.namespace

	loader.Prepare = func(c *config.Config) error {
		if name := c.Global.Process.Name(); name != "" {
			logger = logger.With("ident", name)
			loader.Log = logger
		}
		return conffile.EnterNamespace(env, c.Global.Process.Namespace)
	}

	editor, err := director.NewEditor(loader, env.Getenv)
	if err != nil {
		return err
	}

	first, err := loader.Begin()
	if errors.Is(err, conffile.ErrNamespace) { // not status 2: systemd tries again, and the namespace may be there by then
		return err
	}
	if err != nil {
		return &exit.Error{Status: 2, Err: err}
	}

	if err := director.CanServe(first, f.dataPath.Kind, env.Getenv); err != nil {
		return &exit.Error{Status: 2, Err: err}
	}

	if f.dump {
		if err := director.DumpConfig(env.Stdout, first); err != nil { // a full disk must not stop the health checks
			logger.Error("can't print the configuration", "error", err)
		}
	}

	if len(f.interfaces) == 0 {
		f.interfaces = first.Drover.Interfaces
	}

	var vlanXDP *bool
	if first.Drover.VLANXDP {
		vlanXDP = new(true)
	}

	err = director.Run(ctx, &director.Options{
		Loader:   loader,
		Editor:   editor,
		Metrics:  cmp.Or(f.metrics, first.Drover.MetricsAddress),
		PIDFile:  f.pid,
		Process:  first.Global.Process,
		Version:  version.String(),
		Getenv:   env.Getenv,
		Log:      logger,
		DataPath: f.dataPath.Kind,
		SNMP:     f.snmp,
		Umask:    umaskOption(env, f.umask),
		LoadDataPath: func(c active.Choice, keepLinks bool) error {
			_, err := admin.LoadChosen(env.Stderr, c, datapath.Options{
				Interfaces: f.interfaces,
				Await:      true,
				KeepLinks:  keepLinks,
				VLANXDP:    vlanXDP,
			})
			return err
		},
	})
	if errors.Is(err, director.ErrMetricsAddress) {
		return usage.Errorf("--metrics %v", err)
	}

	return err
}

func clearDirector(env *ui.Env) error {
	removed, err := director.Clear(env.Getenv)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(env.Stdout, "%d services removed\n", removed)
	return err
}
