package datapathcmd

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
)

// loadFlags holds the flags of `drover datapath load`.
type loadFlags struct {
	interfaces  []string
	connections uint32
	hook        hookFlags
	vlanXDP     *bool // nil without the flag
	kind        KindFlag
}

func (f *loadFlags) addTo(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&f.interfaces, "interface", "i", nil, "interface to attach to; may be repeated")
	flags.Uint32Var(&f.connections, "connections", 0, "capacity of the connection table (default 1,048,576)")
	f.hook.addTo(flags)
	flags.BoolFunc("vlan-xdp", "use XDP on cards with VLANs, and stop them from stripping tags", f.setVLANXDP)
	f.kind.AddTo(flags)
}

func (f *loadFlags) setVLANXDP(value string) error {
	on, err := strconv.ParseBool(value)
	if err != nil {
		return errors.New("expected true or false")
	}

	f.vlanXDP = &on
	return nil
}

func (f *loadFlags) options() (datapath.Options, error) {
	hook, err := f.hook.chosen()
	if err != nil {
		return datapath.Options{}, err
	}

	var names []string
	for _, value := range f.interfaces {
		names = append(names, splitInterfaces(value)...)
	}
	if hook != "" && len(f.interfaces) > 0 && len(names) == 0 { // most likely a script's variable is not set
		return datapath.Options{}, usage.Errorf("--interface is empty: name one, or leave the flag out to move all interfaces")
	}
	return datapath.Options{Interfaces: names, Connections: f.connections, Hook: hook, VLANXDP: f.vlanXDP}, nil
}

// splitInterfaces returns the names in one value of --interface. Commas and line ends separate them, and double
// quotes protect one, as in CSV. A name may have commas and quotes itself, so the value stays whole if such an
// interface exists.
func splitInterfaces(value string) []string {
	if strings.ContainsAny(value, `,"`) {
		if _, err := net.InterfaceByName(value); err == nil {
			return []string{value}
		}
	}

	reader := csv.NewReader(strings.NewReader(value))
	reader.FieldsPerRecord = -1
	lines, err := reader.ReadAll()
	if err != nil {
		return []string{value}
	}
	return slices.Concat(lines...)
}

// loadDatapath loads the data path, or attaches it to more interfaces, and prints the warnings.
func loadDatapath(env *ui.Env, kind KindFlag, options datapath.Options) (*datapath.Loaded, error) {
	choice, err := kind.choose()
	if err != nil {
		return nil, err
	}

	loaded, err := active.Load(choice, options)
	if err != nil {
		return nil, err
	}

	for _, warning := range loaded.Warnings {
		fmt.Fprintf(env.Stderr, "drover: warning: %s\n", warning)
	}
	return loaded, nil
}

func reportLoaded(ctx context.Context, env *ui.Env, loaded *datapath.Loaded) error {
	if loaded.Instead != "" {
		return ui.NewPrinter(env).Printf("The data path is %s.\n", loaded.Instead)
	}

	admin.WarnBypassed(ctx, env.Stderr)
	return printLoaded(ui.NewPrinter(env), loaded)
}
