package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

// bootLimit is how long a machine has to start all its units, on a busy host.
const bootLimit = 3 * time.Minute

// Machines returns the nodes that are Debian machines: all but the router in a LAMP lab, and none in other labs.
func (l *Lab) Machines() []string {
	if l.Config.LAMP == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Topology.Nodes), func(node string) bool { return node == Gate })
}

// Machine returns the Debian machine of a node that Lab.Machines lists. Up neither creates nor
// boots it: the caller creates its disk with Machine.Create, and then boots it with
// Lab.StartServer.
func (l *Lab) Machine(node string) debian.Machine {
	return debian.Machine{Name: node, Folder: filepath.Join(l.disks, node)}
}

// makeDisks creates the folder for the machines' disks in TMPDIR or /var/tmp, because they are too large for /run.
func (l *Lab) makeDisks(ctx context.Context) error {
	parent, err := filepath.Abs(cmp.Or(os.Getenv("TMPDIR"), "/var/tmp"))
	if err == nil {
		l.disks, err = os.MkdirTemp(parent, "drover-lab-"+l.Config.Name+"-")
	}
	if err != nil {
		return fmt.Errorf("make a folder for the machines: %w", err)
	}

	return l.save(ctx)
}

func (l *Lab) removeDisks() error {
	if l.disks == "" {
		return nil
	}
	return os.RemoveAll(l.disks)
}

// machinePort returns a machine's only port.
func (l *Lab) machinePort(node string) Port {
	return l.Topology.Ports[slices.IndexFunc(l.Topology.Ports, func(p Port) bool { return p.Node == node })]
}

// powerOff stops a machine as a power cut would. It removes the link first, so that the machine can't close its
// connections.
func (l *Lab) powerOff(node string) error {
	err := l.Do(Segment, l.machinePort(node).unplug)
	for _, p := range l.processes {
		if p.Node == node {
			err = errors.Join(err, p.stop())
		}
	}

	return err
}

// powerOn boots a machine in a new network namespace, so that no VIP or sysctl survives from before.
func (l *Lab) powerOn(ctx context.Context, node string) error {
	port := l.machinePort(node)
	name := l.Namespace(node)
	steps := []func() error{
		func() error { return l.Do(Segment, port.unplug) },
		func() error { return l.ifOurs(name, func() error { return deleteNamespace(name) }) },
		func() error { return l.createNode(ctx, node) },
		func() error { return l.Do(node, func() error { return l.prepareNode(node) }) },
		func() error { return l.Do(Segment, func() error { return l.plug(port) }) },
		func() error { return l.Do(node, func() error { return l.addressPort(port) }) },
	}

	for _, r := range l.Topology.routes {
		if r.node == node {
			steps = append(steps, func() error { return l.Do(node, r.add) })
		}
	}

	for _, step := range steps {
		if err := step(); err != nil {
			return fmt.Errorf("connect %s: %w", node, err)
		}
	}

	boot := l.Machine(node).Boot(debian.Free)
	boot.Env = append(boot.Env, l.rebootHook(node))
	return l.startProcess(ctx, node, boot)
}

// AwaitBoot waits until a machine has started all its units.
func (l *Lab) AwaitBoot(ctx context.Context, node string) error {
	ctx, stop := context.WithTimeout(ctx, bootLimit)
	defer stop()

	for l.Machine(node).Booted(ctx) != nil {
		if !slices.ContainsFunc(l.processes, func(p Process) bool { return p.Node == node && p.Alive() }) {
			return fmt.Errorf("boot %s: %s", node, l.lastLog(node))
		}

		select {
		case <-ctx.Done():
			return fmt.Errorf("boot %s: %w", node, ctx.Err())
		case <-time.After(200 * time.Millisecond):
		}
	}

	return nil
}
