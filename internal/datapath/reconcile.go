package datapath

import (
	"errors"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/attach"
	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// Health is the result of bringing the data path in line with its host: what was repaired, and what is still wrong.
type Health struct {
	Hookless bool // the data path needs no hooks or sysctls
	VLANXDP  bool // it was asked for XDP on cards with VLANs

	Attached   []Interface // interfaces that got a hook, or got it back
	SetSysctls bool        // sysctls were set again
	Warnings   []string

	Unhooked   map[string]error // interfaces that should have a hook and can't get it
	Missing    []string         // interfaces that should have a hook and don't exist
	LRO        []string         // cards that have LRO on
	KeepTags   []string         // VLANs with reorder_hdr off
	NoNAT      bool             // NAT servers reply on an interface in Unhooked
	Sysctls    error            // why the sysctls can't be set
	NoNextHops bool             // one of those is needed to find next hops

	NoRouteDrops uint64 // the counter no_route

	hooks  attach.Hooks
	folder folder
	links  attach.Links // nil if unknown, as after a repair
}

// Problems returns a line for each warning, and for each repair that failed.
func (h *Health) Problems() []string {
	lines := slices.Clone(h.Warnings)
	for _, name := range slices.Sorted(maps.Keys(h.Unhooked)) {
		lines = append(lines, name+" has no hook: "+h.Unhooked[name].Error())
	}

	for _, name := range h.LRO {
		lines = append(lines, lroProblem(name))
	}

	for _, name := range h.KeepTags {
		lines = append(lines, tagProblem(name))
	}

	if h.Sysctls != nil {
		lines = append(lines, h.Sysctls.Error())
	}

	return lines
}

// Reconcile attaches a hook to each interface that needs one, sets the sysctls, and updates the maps that describe the
// interfaces. The arguments name further interfaces that need a hook. It takes the writers' lock only if there is
// something to do. A card that has a carrier gets TC, because XDP may reset its link. Errors: ErrNotLoaded,
// OtherVersionError.
func Reconcile(also ...string) (*Health, error) { return reconcileHost(attach.Needs{Interfaces: also}) }

// CompleteLoad is Reconcile for a caller that has just loaded the data path, and may still reset links.
func CompleteLoad(also ...string) (*Health, error) {
	return reconcileHost(attach.Needs{Interfaces: also, MayReset: true})
}

func reconcileHost(n attach.Needs) (h *Health, err error) {
	if err := pins.CheckPrivileges(); err != nil {
		return nil, err
	}

	err = withFolder(func(f folder) error {
		v := sharedView()
		if v == nil {
			v, _ = f.openShared() // the locked attempt below reports an error
		}

		if v != nil {
			s, err := f.survey(v, n)
			if errors.Join(err, v.close()) == nil && s.inSync() {
				h = s.health()
				h.folder = f
				h.links = s.Links
				return nil
			}
		}

		unlock, err := f.lockLoaded()
		if err != nil {
			return err
		}
		defer unlock()

		if !f.Ready() {
			return ErrNotLoaded
		}

		if err := f.resumeUpgrade(); err != nil {
			return err
		}

		h, err = f.reconcile(n)
		return err
	})

	return h, err
}

// Holds reports whether the hooks and sysctls are still as Reconcile left them. The kernel sends no notice when a BPF
// link is detached or most sysctls change, so a daemon polls this. It is much cheaper than Reconcile. It may miss the
// loss of a TC filter, which the kernel does report.
func (h *Health) Holds() bool {
	if h.Hookless {
		return true
	}
	if h.links != nil && h.links.Attached() && h.folder.Ready() {
		return forwardingIsSet()
	}

	var lost []int
	err := withFolder(func(f folder) (err error) { // the pins may be in another mount namespace
		lost, _, err = attach.FindLost(f.Folder, h.hooks)
		return err
	})

	return err == nil && len(lost)+len(h.Unhooked) == 0 && forwardingIsSet()
}

func (s *survey) health() *Health {
	return &Health{
		Unhooked:     s.Unhooked,
		Missing:      s.Missing(),
		LRO:          s.CardsWithLRO(),
		KeepTags:     s.KeepingTags(),
		VLANXDP:      s.VLANXDP(),
		NoNAT:        s.NoNAT,
		NoRouteDrops: s.noRouteDrops,
		hooks:        s.Desired,
	}
}

// reconcile attaches missing hooks, sets the sysctls and updates the maps that describe the
// interfaces. If an interface needs XDP and those programs are not loaded, it upgrades the data
// path to add them. The caller holds the writers' lock.
func (f folder) reconcile(n attach.Needs) (*Health, error) {
	v, err := f.openToRead()
	if err != nil {
		return nil, err
	}
	defer v.close() //nolint:errcheck // pinned

	s, err := f.survey(v, n)
	if err != nil {
		return nil, err
	}

	if err := f.moveRules(s.NewIndexes); err != nil {
		return nil, err
	}

	warnings := s.TurnOffOffloads()
	h := s.health()
	postponed := attach.Hooks{}

	h.Warnings = warnings

	if s.NeedsWiring() {
		postponed = f.postponeXDP(s.Desired)
		err = f.attachEach(s, v.maps, h)
	} else if s.StaleMap || s.staleDevices {
		err = errors.Join(
			s.Desired.Write(v.maps.Doors),
			describeDevices(v.maps, s.Desired),
			describeVLANs(v.maps, s.Devices, s.Desired),
		)
	}

	if err != nil {
		return nil, err
	}

	h.warn(s.SaveRoster())

	if s.staleSysctl {
		warnings, h.Sysctls = loopback.Configure(f.Folder)
		h.Warnings = append(h.Warnings, warnings...)
		h.SetSysctls = h.Sysctls == nil
		h.NoNextHops = h.Sysctls != nil && !loopback.FindsNextHops()
	}

	h.warn(f.moveToXDP(postponed, n, h))
	h.warn(attach.RestoreStripping(f.Folder, s.Devices, h.hooks)) // last, because a trunk is at TC until XDP is loaded

	for at, i := range h.Attached {
		h.Attached[at] = s.Devices.Interface(i.Index, h.hooks[i.Index])
	}

	return h, nil
}

func (h *Health) warn(err error) {
	if err != nil {
		h.Warnings = append(h.Warnings, err.Error())
	}
}

// attachEach attaches the desired hook to each interface on which the survey found it missing or
// wrong. A failure on one interface is recorded in the health report h, and does not hold up the
// others.
func (f folder) attachEach(s *survey, m *directorMaps, h *Health) error {
	programs, err := f.pinnedPrograms()
	if err != nil {
		return err
	}
	defer closePrograms(programs)

	if err := describeDevices(m, s.Desired); err != nil {
		return err
	}

	w := upgrader{folder: f}.newWiring(programs, s.Devices, nil)
	h.Attached = w.Repair(s.Survey)
	h.Unhooked = s.Unhooked
	h.NoNAT = s.NoNAT
	h.warn(w.finish(m)) // the new hooks work, and the next survey finds what is left to do
	h.Warnings = append(h.Warnings, w.Warnings...)

	return nil
}

// postponeXDP edits the map of desired hooks so that interfaces get TC instead of XDP, if the XDP
// programs are not loaded yet. It returns the original entries that it changed. Loading those
// programs takes seconds, and TC forwards meanwhile.
func (f folder) postponeXDP(hooks attach.Hooks) attach.Hooks {
	postponed := attach.Hooks{}
	if !hooks.UseXDP() || f.hasXDP() {
		return postponed
	}

	for index, why := range hooks {
		if why.RunsXDP() || why.Hook() == pins.XDP {
			postponed[index] = why
			hooks[index] = pins.XDPNotLoaded
		}
	}

	return postponed
}

// moveToXDP loads the XDP programs, and moves the interfaces that postponeXDP has left at TC to them.
func (f folder) moveToXDP(postponed attach.Hooks, n attach.Needs, h *Health) error {
	maps.DeleteFunc(postponed, func(index int, _ pins.Reason) bool { return h.hooks[index] != pins.XDPNotLoaded })
	if len(postponed) == 0 {
		return nil
	}
	if err := f.loadXDP(); err != nil {
		return err
	}

	devices, err := pins.ReadDevices() // a link may have come up meanwhile
	if err != nil {
		return err
	}
	maps.DeleteFunc(postponed, func(index int, _ pins.Reason) bool { return !devices.Exists(index) })
	if !n.MayReset {
		postponed = postponed.WithoutResets(devices)
	}

	to := maps.Clone(h.hooks)
	maps.Copy(to, postponed)
	warnings, err := upgrader{folder: f}.rewire(devices, h.hooks, to)
	if err == nil {
		h.hooks = to
		h.Warnings = append(h.Warnings, warnings...)
	}
	return err
}
