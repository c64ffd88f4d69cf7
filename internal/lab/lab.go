// Package lab builds a small LVS cluster on one machine: client, router, director and three real
// servers as network namespaces, wired as the tutorials draw them. Nothing of the host's network is
// touched, and nothing stays after Down.
package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/net/syncdaemon"
)

// stateRoot has one folder for each lab that is up.
const stateRoot = "/run/drover/lab"

// A Lab is a cluster that is up. Its fields do not change after Up.
type Lab struct {
	Config   Config
	Topology *Topology

	folder     string            // of its state, under stateRoot
	namespaces map[string]uint64 // the namespaces that the lab made, from name to cookie
	processes  []Process
	helpers    []helper
	disks      string // the folder of its machines, if it has any
}

// Up builds a lab: namespaces, links, addresses, VIPs, and a server process on each real server. The director gets the
// VIPs, and in modes DR and TUN the servers do too.
//
// `drover director` runs only if the lab has a keepalived.conf, services, consoles, or two
// directors, which need VRRP for the VIPs. Otherwise Up loads no data path and adds no services.
//
// If Up fails or ctx ends, it removes what it has made. Its errors may wrap ErrConfig and ErrUp.
func Up(ctx context.Context, cfg Config) (_ *Lab, err error) {
	cfg, err = cfg.complete()
	if err != nil {
		return nil, err
	}

	if err := checkMachine(&cfg); err != nil {
		return nil, err
	}

	l := &Lab{
		Config:     cfg,
		Topology:   plan(cfg),
		folder:     filepath.Join(stateRoot, cfg.Name),
		namespaces: map[string]uint64{},
	}

	if err := withStateLock(func() error { return os.Mkdir(l.folder, 0o755) }); errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("lab %q is %w", cfg.Name, ErrUp)
	} else if err != nil {
		return nil, fmt.Errorf("make state folder: %w", err)
	}

	unlock, err := l.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	defer func() {
		if err != nil {
			err = errors.Join(err, l.takeDown())
		}
	}()

	if err := l.build(ctx); err != nil {
		return nil, err
	}

	return l, nil
}

// checkMachine checks for root and nginx up front, so that Up does not fail halfway. It defaults cfg.Program to the
// running program.
func checkMachine(cfg *Config) error {
	if os.Geteuid() != 0 {
		return errors.New("a lab needs root: it makes network namespaces")
	}

	if cfg.Server == Nginx && cfg.LAMP == nil {
		if err := findNginx(); err != nil {
			return err
		}
	}

	if cfg.Program != "" {
		return nil
	}

	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find own program: %w", err)
	}

	cfg.Program = program
	return nil
}

// build makes everything, step by step. The state is saved after each thing that must be undone.
func (l *Lab) build(ctx context.Context) error {
	steps := []func(context.Context) error{
		l.save,
		l.mountPins,
		l.linkPrograms,
		l.createNamespaces,
		l.connect,
		l.address,
	}

	switch {
	case l.Config.LAMP != nil:
		steps = append(steps, l.makeDisks, l.startSiteRelay)
	case l.Config.Console:
		steps = append(steps, l.placeVIPs, l.startServers, l.writeSite, l.startAgents, l.startDirectors, l.startConsoles)
	case l.Config.Services:
		steps = append(steps, l.placeVIPs, l.startServers, l.writeServices, l.startDirectors)
	default:
		steps = append(steps, l.placeVIPs, l.startServers, l.startDirectors)
	}

	if l.Config.Console {
		steps = append(steps, l.startRelays, l.startVisitors)
	}

	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}

	return nil
}

// mountPins mounts the BPF file system for the pins of the nodes' data paths. A mount made by a command inside a node
// would end with that command.
func (l *Lab) mountPins(context.Context) error {
	return withStateLock(func() error { return pins.Hold(l.folder) })
}

// linkPrograms creates a folder of symlinks to Config.Program, which comes first in the PATH of commands in the nodes.
func (l *Lab) linkPrograms(context.Context) error {
	if err := os.Mkdir(l.programFolder(), 0o755); err != nil {
		return fmt.Errorf("make program folder: %w", err)
	}

	for _, name := range []string{"drover", "ipvsadm", "ipvsadm-save", "ipvsadm-restore"} {
		if err := os.Symlink(l.Config.Program, filepath.Join(l.programFolder(), name)); err != nil {
			return fmt.Errorf("link program: %w", err)
		}
	}

	return nil
}

func (l *Lab) programFolder() string { return filepath.Join(l.folder, "bin") }

func (l *Lab) createNamespaces(ctx context.Context) error {
	for _, node := range append([]string{Segment}, l.Topology.Nodes...) {
		if err := l.createNode(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lab) createNode(ctx context.Context, node string) error {
	cookie, err := createNamespace(l.Namespace(node))
	if err != nil {
		return err
	}
	l.namespaces[l.Namespace(node)] = cookie
	return l.save(ctx)
}

// Folder returns the folder of the lab's state, which Down removes.
func (l *Lab) Folder() string { return l.folder }

// Namespace returns the name of a node's network namespace.
func (l *Lab) Namespace(node string) string { return l.Config.Name + "-" + node }

// Down stops the lab's processes and removes its links, namespaces and files. It ignores what is gone already, so it is
// safe to call twice. If a step fails, the lab's state stays for another call.
func (l *Lab) Down() error {
	unlock, err := l.lock()
	if errors.Is(err, ErrNotUp) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unlock()

	l.refresh()
	return l.takeDown()
}

func (l *Lab) takeDown() error {
	var failed []error
	for _, p := range l.processes {
		failed = append(failed, p.stop())
	}

	for _, h := range l.helpers {
		failed = append(failed, h.stop())
	}

	failed = append(failed, l.removeDisks())
	for name, cookie := range l.namespaces {
		failed = append(failed, syncdaemon.At(pins.RunFolder(), cookie).StopAll(), l.ifOurs(name, unloadDataPath), l.ifOurs(name, downServer))
	}

	// Remove the links next. A program left running in a node keeps the namespace alive after its name is deleted, and
	// that namespace should be empty.
	failed = append(failed, l.disconnect())
	for name, cookie := range l.namespaces {
		failed = append(failed, l.ifOurs(name, func() error { return deleteNamespace(name) }), realserver.Forget(cookie), forgetDaemons(cookie))
	}

	if err := errors.Join(failed...); err != nil {
		return fmt.Errorf("take down lab %q: %w", l.Config.Name, err)
	}

	return withStateLock(l.removeState)
}

func (l *Lab) removeState() error {
	if err := os.RemoveAll(l.folder); err != nil {
		return fmt.Errorf("remove state folder: %w", err)
	}
	return pins.Unmount()
}

// unloadDataPath removes the pins of the data path in the thread's network namespace, which would outlive the
// namespace.
func unloadDataPath() error {
	if err := datapath.Unload(); err != nil && !errors.Is(err, datapath.ErrNotLoaded) {
		return fmt.Errorf("unload data path: %w", err)
	}
	return nil
}

// downServer removes the pins of the real server's decapsulation program, which would outlive the namespace.
func downServer() error {
	if err := realserver.Detach(); err != nil {
		return fmt.Errorf("take the real server down: %w", err)
	}
	return nil
}

func deleteNamespace(name string) error {
	if err := netns.DeleteNamed(name); err != nil {
		return fmt.Errorf("delete namespace %s: %w", name, err)
	}
	return nil
}
