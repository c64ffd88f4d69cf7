package main

import (
	"context"
	"fmt"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/admin"
)

// datapathFlags holds the flags of `drover datapath load`.
type datapathFlags struct {
	interfaces  []string
	connections uint32
	hook        hookFlags
	kind        kindFlag
}

func (f *datapathFlags) addTo(flags *pflag.FlagSet) {
	flags.StringSliceVarP(&f.interfaces, "interface", "i", nil, "interface to attach to; may be repeated")
	flags.Uint32Var(&f.connections, "connections", 0, "capacity of the connection table (default 1,048,576)")
	f.hook.addTo(flags)
	f.kind.addTo(flags)
}

func (f *datapathFlags) options() (datapath.Options, error) {
	hook, err := f.hook.chosen()
	return datapath.Options{Interfaces: f.interfaces, Connections: f.connections, Hook: hook}, err
}

// loadDatapath loads the data path, or attaches it to more interfaces, and prints the warnings.
func loadDatapath(env *environment, kind kindFlag, options datapath.Options) (*datapath.Loaded, error) {
	choice, err := kind.choose()
	if err != nil {
		return nil, err
	}

	loaded, err := active.Load(choice, options)
	if err != nil {
		return nil, err
	}

	for _, warning := range loaded.Warnings {
		fmt.Fprintf(env.stderr, "drover: warning: %s\n", warning)
	}
	return loaded, nil
}

func reportLoaded(ctx context.Context, env *environment, loaded *datapath.Loaded) error {
	if loaded.Instead != "" {
		return newPrinter(env).printf("The data path is %s.\n", loaded.Instead)
	}

	admin.WarnBypassed(ctx, env.stderr)
	return printLoaded(newPrinter(env), loaded)
}
