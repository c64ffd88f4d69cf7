package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// openTable opens the table of virtual services for an ipvsadm command. If the data path is not loaded, a command that adds
// something loads it and says so on stderr; any other command gets an empty table.
func openTable(env *environment, mode ipvsadm.Mode) (ipvsadm.Table, error) {
	host, err := syncdaemon.Here(pins.RunFolder())
	if err != nil {
		return nil, err
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	full := syncdaemon.Table{Store: datapath.EmptyTable{}, Host: host, Program: program}
	var table active.Table
	switch mode {
	case ipvsadm.Add:
		table, err = openOrLoad(env)
	case ipvsadm.Read:
		if health, err := active.Reconcile(); err == nil { // a listing does not depend on it
			printRepairs(env, health)
		}
		table, err = active.Open(false)
	default:
		table, err = active.Open(true)
	}
	if errors.Is(err, datapath.ErrNotLoaded) {
		return full, nil
	}
	if err != nil {
		return nil, err
	}
	table.ReportRepairs(func(h *datapath.Health) { printRepairs(env, h) })
	full.Store = table
	return active.WithDaemons(table, full), nil
}

// printRepairs prints to stderr the result of repairing the data path's hooks: the interfaces that it was attached to, and
// the problems that remain.
func printRepairs(env *environment, h *datapath.Health) {
	if len(h.Attached) > 0 {
		fmt.Fprintf(env.stderr, "drover: data path attached to %s\n", interfaceNames(h.Attached))
	}
	for _, problem := range h.Problems() {
		fmt.Fprintf(env.stderr, "drover: warning: %s\n", problem)
	}
}

// openOrLoad opens the data path for writing, and loads it first if needed.
func openOrLoad(env *environment) (active.Table, error) {
	table, err := active.Open(true)
	if !errors.Is(err, datapath.ErrNotLoaded) {
		return table, err
	}
	if _, err := loadDataPath(env, datapath.Options{}); err != nil {
		return nil, err
	}
	return active.Open(true)
}

// loadDataPath loads the data path for a command that needs it, and says so on stderr.
func loadDataPath(env *environment, o datapath.Options) (*datapath.Loaded, error) {
	c, err := active.Choose(active.Preference{})
	if err != nil {
		return nil, err
	}
	return loadChosen(env, c, o)
}

func loadChosen(env *environment, c active.Choice, o datapath.Options) (*datapath.Loaded, error) {
	loaded, err := active.Load(c, o)
	if errors.Is(err, pins.ErrNoInterface) { // it names a flag that ipvsadm does not have
		return nil, errors.New("no interface is up with a global address: give one an address, " +
			`or first run "drover datapath load --interface NAME"`)
	}
	if err != nil {
		return nil, err
	}
	for _, warning := range loaded.Warnings {
		fmt.Fprintf(env.stderr, "drover: warning: %s\n", warning)
	}
	if loaded.Instead != "" {
		fmt.Fprintf(env.stderr, "drover: the data path is %s\n", loaded.Instead)
	} else if !loaded.Already {
		fmt.Fprintf(env.stderr, "drover: data path loaded on %s\n", cmp.Or(interfaceNames(loaded.Interfaces), "no interface"))
		warnBypassed(context.Background(), env.stderr)
	}
	return loaded, nil
}

// withTable opens the data path directly, for commands that watch or check the kernel's state.
func withTable(change bool, f func(active.Table) error) error {
	return notLoaded(active.With(change, f))
}
