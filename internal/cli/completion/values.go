package completion

import (
	"context"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/labcmd"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/operation"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lvs"
)

// completionWait is the timeout for the director's answer, so that a hung director doesn't block the shell.
const completionWait = 2 * time.Second

func snapshotOrEmpty(cmd *cobra.Command) *status.Snapshot {
	ctx, cancel := context.WithTimeout(cmd.Context(), completionWait)
	defer cancel()

	s, err := local.DirectorStatus(ctx)
	if err != nil {
		return &status.Snapshot{}
	}

	return s
}

func instanceNames(cmd *cobra.Command, _ []string) (names []string) {
	for _, r := range snapshotOrEmpty(cmd).VRRP {
		names = append(names, r.Name)
	}
	return names
}

// checkedServers lists the director's real servers, including failed ones, which are not in the data path.
func checkedServers(cmd *cobra.Command, _ []string) (names []string) {
	for _, vs := range snapshotOrEmpty(cmd).VirtualServers {
		for _, rs := range vs.Servers {
			names = append(names, rs.Address.Addr().String())
		}
	}
	return names
}

func servicesOrNone() (services []lvs.ServiceState) {
	_ = operation.WithTable(false, func(t active.Table) (err error) {
		services, err = t.Services()
		return err
	})
	return services
}

func serviceNames(*cobra.Command, []string) (names []string) {
	for _, s := range servicesOrNone() {
		names = append(names, s.Text())
	}
	return names
}

func vipNames(*cobra.Command, []string) (names []string) {
	for _, s := range servicesOrNone() {
		if s.Mark == 0 {
			names = append(names, s.Addr.Addr().String())
		}
	}
	return names
}

// serversOfService lists the servers of the service in the first argument.
func serversOfService(_ *cobra.Command, args []string) (names []string) {
	key, _ := lvs.ParseServiceKey(args[0]) // a wrong one matches none
	for _, s := range servicesOrNone() {
		if s.ServiceKey != key {
			continue
		}
		for _, d := range s.Destinations {
			names = append(names, d.Addr.String())
		}
	}

	return names
}

// ipvsadmServiceOptions maps the options that name a service to the prefix that other commands use.
var ipvsadmServiceOptions = map[string]string{
	"-t":               "tcp/",
	"--tcp-service":    "tcp/",
	"-u":               "udp/",
	"--udp-service":    "udp/",
	"--sctp-service":   "sctp/",
	"-f":               "mark/",
	"--fwmark-service": "mark/",
}

// ipvsadmValues lists services after -t, -u and -f, and that service's servers after -r.
func ipvsadmValues(args []string) (names []string) {
	for i, option := range args {
		prefix := ipvsadmServiceOptions[option]
		last := args[len(args)-1]
		switch {
		case prefix == "":
		case i == len(args)-1:
			for _, name := range serviceNames(nil, nil) {
				if rest, ok := strings.CutPrefix(name, prefix); ok {
					names = append(names, rest)
				}
			}
		case last == "-r" || last == "--real-server":
			return serversOfService(nil, []string{prefix + args[i+1]})
		}
	}

	return names
}

func tuneNames(*cobra.Command, []string) (names []string) {
	for _, tune := range datapath.DefaultTunes() {
		names = append(names, tune.Name)
	}
	return names
}

func hostInterfaces(*cobra.Command, []string) (names []string) {
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		names = append(names, i.Name)
	}
	return names
}

func labNames(*cobra.Command, []string) []string { return lab.Names() }

func labNodes(cmd *cobra.Command, _ []string) []string {
	name, _ := cmd.Flags().GetString("name")
	l, err := lab.Open(name)
	if err != nil {
		return nil
	}

	if cmd.Name() == "exec" {
		return l.Topology.Nodes
	}

	return l.Stoppable()
}

func labLayouts(cmd *cobra.Command, _ []string) (names []string) {
	mode, _ := cmd.Flags().GetString("mode")
	for _, layout := range lab.Mode(mode).Layouts() {
		names = append(names, string(layout))
	}
	return names
}

func labMistakes(*cobra.Command, []string) []string { return labcmd.MistakeNames() }
