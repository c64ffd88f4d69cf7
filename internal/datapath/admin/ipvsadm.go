// Package admin has what the programs drover and ipvsadm share: it runs ipvsadm on the data path,
// and loads the data path for the commands that need one.
package admin

import (
	"errors"
	"fmt"
	"io"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
	"github.com/drover-lvs/drover/internal/text/input"
)

// Ipvsadm is the command ipvsadm on the data path of the calling thread's network namespace.
type Ipvsadm struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	FindDrover     func() (string, error) // returns the program that runs the daemons of --start-daemon
}

// Run runs a command line, and returns the exit status. See ipvsadm.Run for name.
func (c Ipvsadm) Run(name string, args []string) int {
	args = input.SplitArguments(args)
	input.WarnOfArguments(c.Stderr, name, args)

	return ipvsadm.Run(ipvsadm.Env{
		Stdin:  c.Stdin,
		Stdout: c.Stdout,
		Stderr: c.Stderr,
		Open:   c.openTable,
		Hosts:  ipvsadm.NewHosts(),
		Ports:  ipvsadm.NewPorts("/etc/services"),
	}, name, args)
}

// openTable opens the table of virtual services. If the data path is not loaded, a command that
// adds something loads it and says so on stderr; any other command gets an empty table.
func (c Ipvsadm) openTable(mode ipvsadm.Mode) (ipvsadm.Table, error) {
	host, err := syncdaemon.Here(pins.RunFolder())
	if err != nil {
		return nil, err
	}

	full := syncdaemon.Table{Store: datapath.EmptyTable{}, Host: host, FindDrover: c.FindDrover}
	var table active.Table
	switch mode {
	case ipvsadm.Add:
		table, err = openOrLoad(c.Stderr)
	case ipvsadm.Read:
		if health, err := active.Reconcile(); err == nil { // a listing does not depend on it
			c.printRepairs(health)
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

	table.ReportRepairs(c.printRepairs)
	full.Store = table
	return active.WithDaemons(table, full), nil
}

// printRepairs prints the result of repairing the data path's hooks: the interfaces that it was
// attached to, and the problems that remain.
func (c Ipvsadm) printRepairs(h *datapath.Health) {
	if len(h.Attached) > 0 {
		fmt.Fprintf(c.Stderr, "drover: data path attached to %s\n", InterfaceNames(h.Attached))
	}
	for _, problem := range h.Problems() {
		fmt.Fprintf(c.Stderr, "drover: warning: %s\n", problem)
	}
}
