package datapath

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// ErrNotLoaded says that this network namespace has no data path.
var ErrNotLoaded = errors.New("the data path is not loaded")

// Options configures Load.
type Options struct {
	Interfaces  []string  // empty: DROVER_INTERFACE, or else chosen automatically
	Connections uint32    // capacity of the connection table; 0: DefaultConnections
	Hook        pins.Hook // for those interfaces; empty: attached ones keep theirs, and Drover chooses for the others
	Await       bool      // interfaces that are not there yet are no error: Reconcile attaches them when they appear
	KeepLinks   bool      // a card that has a carrier gets TC, because attaching XDP may reset its link
	VLANXDP     *bool     // whether XDP reads VLAN tags on all trunks that can; nil: as before, or off
}

func (o Options) request() attach.Request {
	return attach.Request{
		Interfaces: o.Interfaces,
		Hook:       o.Hook,
		Await:      o.Await,
		KeepLinks:  o.KeepLinks,
		VLANXDP:    o.VLANXDP,
	}
}

// Loaded is the result of Load.
type Loaded struct {
	Interfaces []Interface
	Warnings   []string
	Instead    string // not empty: another data path is used, and this says which and why
	Already    bool   // it was loaded before; only named interfaces were added
	Changed    bool   // it was loaded before, and its interfaces or hooks changed
}

// Load loads the data path in the calling thread's network namespace and attaches it to the interfaces. On an error it
// leaves nothing behind. If the data path is already loaded, Load attaches any newly named interfaces and restores
// hooks that were removed.
func Load(o Options) (*Loaded, error) {
	if err := probeKernel(); err != nil {
		return nil, err
	}

	interfaces, warnings, err := o.request().Resolve()
	if err != nil {
		return nil, err
	}

	var loaded *Loaded
	err = pins.InInitialMounts(func() (err error) {
		f, err := ownFolder()
		if err != nil {
			return err
		}

		unlock, err := f.Prepare()
		if err != nil {
			return err
		}
		defer unlock()

		loaded, err = f.load(o, interfaces)
		return err
	})
	if err != nil {
		return nil, err
	}

	loaded.Warnings = append(warnings, loaded.Warnings...)
	return loaded, nil
}

// load implements Load. The caller holds the lock.
func (f folder) load(o Options, interfaces []Interface) (*Loaded, error) {
	if f.Ready() {
		if err := f.resumeUpgrade(); err != nil {
			return nil, err
		}
		return f.loadMore(o, interfaces)
	}

	// Clean up after a killed load. Nothing that it left is in use.
	if err := attach.DetachAll(f.Folder); err != nil {
		return nil, err
	}
	if err := f.Clear(); err != nil {
		return nil, err
	}

	warnings, err := f.loadFirst(o, interfaces)
	if err != nil {
		// Remove comes last, because it deletes the saved sysctls and the notes about cards.
		return nil, errors.Join(
			err,
			loopback.Restore(f.Folder),
			attach.DetachAll(f.Folder),
			attach.RestoreCards(f.Folder),
			f.Remove(),
		)
	}

	return f.withInterfaces(&Loaded{Warnings: warnings})
}

// withInterfaces adds the attached interfaces to the result of a load.
func (f folder) withInterfaces(loaded *Loaded) (*Loaded, error) {
	attached, err := f.attachedInterfaces()
	loaded.Interfaces = attached
	return loaded, err
}

// loadFirst loads, attaches and pins a new data path. After an error, the caller must undo what it has done.
func (f folder) loadFirst(o Options, interfaces []Interface) (warnings []string, err error) {
	if o.Connections == 0 {
		o.Connections = DefaultConnections
	}
	if err := checkCapacity(o.Connections); err != nil {
		return nil, err
	}

	warnings, err = loopback.Configure(f.Folder)
	if err != nil {
		return nil, err
	}

	// The hooks are chosen first, because they decide whether the XDP programs are needed.
	plan, err := attach.PlanFirst(f.Folder, o.request(), interfaces)
	if err != nil {
		return nil, err
	}

	objects, err := loadSmall(o.Connections, plan.Desired)
	if err != nil {
		return nil, err
	}
	defer objects.Close() //nolint:errcheck // the pins keep what is needed

	programs, err := addTC(objects, objects.Origins)
	if err != nil {
		return nil, err
	}
	defer closePrograms(programs)

	// The timer keeps the programs' clock, so it must run before the first packet.
	if err := startTimer(objects.StartTimer); err != nil {
		return nil, err
	}

	w := upgrader{folder: f}.newWiring(programs, plan.Devices, plan.Desired)
	if err := w.apply(&objects.directorMaps); err != nil {
		return nil, err
	}
	if err := plan.SaveRoster(); err != nil {
		return nil, err
	}

	// A driver may have refused XDP.
	if err := attach.RestoreStripping(f.Folder, plan.Devices, w.Hooks); err != nil {
		warnings = append(warnings, err.Error())
	}

	// Only these pins make the data path count as loaded.
	if err := f.pinAll(objects, programs); err != nil {
		return nil, err
	}

	return slices.Concat(warnings, plan.Warnings, w.Warnings), nil
}

// loadSmall is loadObjects with the growing maps at their initial sizes, and with XDP only if the hooks use it.
func loadSmall(connections uint32, hooks attach.Hooks) (*directorObjects, error) {
	cpus, err := ebpf.PossibleCPU()
	if err != nil {
		return nil, fmt.Errorf("count the CPUs: %w", err)
	}

	return loadObjects(connections, func(spec *ebpf.CollectionSpec) {
		startSmall(spec, cpus)
		if !hooks.UseXDP() {
			withoutXDP(spec)
		}
	})
}

// checkSameCapacity returns an error if connections differs from the capacity of the loaded table. 0 accepts any.
func (f folder) checkSameCapacity(connections uint32) error {
	conns, err := ebpf.LoadPinnedMap(f.Pin(directorMapConns), nil)
	if err != nil {
		return fmt.Errorf("open the pinned map %s: %w", directorMapConns, err)
	}
	defer conns.Close()

	if actual := capacity(conns); connections != 0 && connections != actual {
		return fmt.Errorf("the data path is already loaded with a table of %d connections: "+
			"to change the size, unload it first (this ends all connections)", actual)
	}

	return nil
}

// loadMore attaches an already loaded data path to more interfaces.
func (f folder) loadMore(o Options, interfaces []Interface) (*Loaded, error) {
	if err := f.checkSameCapacity(o.Connections); err != nil {
		return nil, err
	}

	// Writing 0 to ip_forward may have switched forwarding off for lo since the first load.
	warnings, err := loopback.Configure(f.Folder)
	if err != nil {
		return nil, err
	}

	if err := f.checkVersion(); err != nil {
		requestsChange := len(o.Interfaces) > 0 || o.Hook != "" || o.VLANXDP != nil
		if requestsChange {
			return nil, err
		}
		return f.withInterfaces(&Loaded{Warnings: warnings, Already: true})
	}

	plan, err := attach.PlanMore(f.Folder, o.request(), interfaces, f.moveRules)
	if err != nil {
		return nil, err
	}

	hookWarnings, err := f.changeHooks(plan.Devices, plan.Actual, plan.Desired)
	if err != nil {
		return nil, errors.Join(err, plan.RestoreCards())
	}
	if err := plan.SaveRoster(); err != nil {
		return nil, err
	}

	// New interfaces that the user did not name may need a hook too.
	health, err := f.reconcile(attach.Needs{MayReset: !o.KeepLinks})
	if err != nil {
		return nil, err
	}

	return f.withInterfaces(&Loaded{
		Warnings: slices.Concat(warnings, plan.Warnings, hookWarnings, health.Problems()),
		Already:  true,
		Changed:  !maps.Equal(plan.Actual, health.hooks) || plan.Reattaches,
	})
}

// changeHooks is rewire, but first loads the XDP programs if the new hooks need them.
func (f folder) changeHooks(devices *pins.Devices, from, to attach.Hooks) (warnings []string, err error) {
	if to.UseXDP() && !f.hasXDP() {
		if err := f.loadXDP(); err != nil {
			return nil, err
		}
	}
	return upgrader{folder: f}.rewire(devices, from, to)
}

// loadXDP adds the XDP programs to a loaded data path. It uses the data path's upgrade procedure,
// so the process can safely be killed at any point.
func (f folder) loadXDP() error {
	spec, err := loadDirector()
	if err != nil {
		return fmt.Errorf("read the director's object: %w", err)
	}
	_, err = upgrader{folder: f, addXDP: true}.upgrade(spec, true)
	return err
}

// capacity returns the maximum number of entries in the connection table.
func capacity(conns *ebpf.Map) uint32 { return conns.MaxEntries() - 1 }
