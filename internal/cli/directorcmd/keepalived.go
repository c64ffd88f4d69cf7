package directorcmd

import (
	"fmt"
	"io/fs"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// A keepalivedOption is a flag of keepalived that the director accepts and ignores, so that it
// starts with a site's existing DAEMON_ARGS. If ignoring the flag changes behaviour, the field why
// holds the text of a warning.
type keepalivedOption struct {
	name, short string
	value       bool // it takes a value
	why         string
}

var keepalivedOptions = []keepalivedOption{
	{"address-monitoring", "a", false, ""},
	{"all", "", false, ""},
	{"all-config", "e", false, `"drover config check" names a file that is missing`},
	{"bfd_pid", "b", true, ""},
	{"core-dump", "m", false, ""},
	{"core-dump-pattern", "M", true, ""},
	{"dont-release-ipvs", "I", false, ""}, // Drover never releases them, unless lvs_flush_on_stop is set
	{"dont-release-vrrp", "V", false, "the VIPs go when the director ends"},
	{"dont-respawn", "R", false, ""},
	{"log-file", "g", true, "its log is that of the unit: journalctl -u drover"},
	{"no_bfd", "B", false, "take bfd_instance out of the configuration"},
	{"release-vips", "X", false, ""},
}

func addKeepalivedOptions(flags *pflag.FlagSet) {
	for _, o := range keepalivedOptions {
		if o.value {
			flags.StringP(o.name, o.short, "", "accepted for keepalived's sake, without effect")
		} else {
			flags.BoolP(o.name, o.short, false, "accepted for keepalived's sake, without effect")
		}
		flags.Lookup(o.name).Hidden = true
	}

	flags.Lookup("log-file").NoOptDefVal = "/tmp/keepalived.log"
}

// warnOfKeepalivedOptions warns about ignored flags that would have had an effect, and about an unusable -A.
func warnOfKeepalivedOptions(env *ui.Env, flags *pflag.FlagSet) {
	if socket := flags.Lookup("snmp-agent-socket"); socket.Changed {
		if _, _, err := agentx.ParseSocket(socket.Value.String()); err != nil {
			fmt.Fprintf(env.Stderr, "drover: warning: --%s %v\n", socket.Name, err)
		}
	}

	for _, o := range keepalivedOptions {
		if o.why != "" && flags.Changed(o.name) {
			fmt.Fprintf(env.Stderr, "drover: warning: --%s of keepalived has no effect here: %s\n", o.name, o.why)
		}
	}
}

// umaskOption returns the value of --umask, or nil if there is none. keepalived starts with a wrong one too.
func umaskOption(env *ui.Env, text string) *fs.FileMode {
	if text == "" {
		return nil
	}

	mask, err := config.ParseUmask(text)
	if err != nil {
		fmt.Fprintf(env.Stderr, "drover: warning: --umask %v\n", err)
		return nil
	}
	return &mask
}
