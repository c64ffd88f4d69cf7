package active

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A Preference holds the caller's inputs to Choose.
type Preference struct {
	Kind    Kind   // chosen by hand
	Earlier Choice // what the caller has seen running; by default, the lasting record
	// Adopt has the services of a director that starts here for the first time. If ip_vs has one of them, it stays the
	// data path.
	Adopt []lvs.ServiceKey
}

// Choose returns the data path that runs, or else the one that Load would load. It changes nothing. It fails if that is
// BPF and the kernel can't run it.
func Choose(w Preference) (Choice, error) {
	f := facts{running: running(), wanted: w.Kind, earlier: cmp.Or(w.Earlier, readRecord(lastingRecord()))}
	if f.running.Kind == Auto {
		f.lacking = lacking()
		f.inherits = holdsAny(w.Adopt)
	}
	return choose(f)
}

func running() Choice {
	if c := Current(); c.Kind == IPVS {
		return c
	}

	if pins.HasDirector() {
		return Choice{BPF, "it is already running"}
	}

	return Choice{}
}

func holdsAny(keys []lvs.ServiceKey) bool {
	if len(keys) == 0 || !ipvs.HasServices() {
		return false
	}

	services, _ := ipvs.Services() // none after an error
	held := map[lvs.ServiceKey]bool{}
	for i := range services {
		held[services[i].ServiceKey] = true
	}

	return slices.ContainsFunc(keys, func(k lvs.ServiceKey) bool { return held[k] })
}

// Check returns an error if this kernel can't run a data path. It loads the module ip_vs to find out.
func Check(c Choice) error {
	if c.Kind == BPF {
		return datapath.Probe()
	}

	if err := ipvs.LoadModule(); err != nil {
		return fmt.Errorf("the data path is %v, but %w", c, err)
	}

	return nil
}

// Load loads the data path that Choose has returned, and records the choice. For BPF it is datapath.Load.
func Load(c Choice, o datapath.Options) (*datapath.Loaded, error) {
	already := Current().Kind == IPVS || ipvs.HasServices()
	if c.Kind == IPVS {
		if err := Check(c); err != nil {
			return nil, err
		}
	}

	loaded, err := LoadKind(c.Kind, o)
	if err != nil {
		return nil, err
	}

	if c.Kind == IPVS {
		loaded.Already = already
		loaded.Instead = c.String()
		if err := setCurrent(c); err != nil {
			return nil, err
		}
	}

	if path := lastingRecord(); isDamaged(path) {
		loaded.Warnings = append(loaded.Warnings, fmt.Sprintf(`%s names no data path, so Drover uses %s: "drover migrate" can change that`,
			path, c.Kind.Name()))
	}

	if err := remember(c); err != nil {
		loaded.Warnings = append(loaded.Warnings, err.Error())
	}

	return loaded, nil
}

// Keep records the data path that is running, if one is, so that it is also chosen when it has no services, and after a
// reboot.
func Keep() error {
	c := running()
	if c.Kind == Auto {
		return nil
	}
	return Switch(c)
}

// Prefer makes k the data path that is loaded after the next boot. It leaves the running one alone.
func Prefer(k Kind) error {
	c, err := choose(facts{wanted: k, lacking: lacking()})
	if err != nil {
		return err
	}
	return remember(c)
}

// Inherited returns the services that a data path holds before a director starts on it, if another program can have
// added them. That is so only for ip_vs.
func Inherited(k Kind) ([]lvs.ServiceState, error) {
	if k != IPVS || !ipvs.HasServices() {
		return nil, nil
	}
	return ipvs.Services()
}

// LoadKind loads a data path without making it the current one.
func LoadKind(k Kind, o datapath.Options) (*datapath.Loaded, error) { return pathOf(k).load(o) }

// Unload deletes the data path's services and detaches it. The lasting record stays. It leaves a
// table in ip_vs alone that Drover has neither loaded nor adopted.
func Unload() error {
	c := Current()
	if c.Kind == IPVS && recorded().Kind != IPVS {
		return errors.New(`another program has set up the services in ip_vs: "ipvsadm -C" deletes them`)
	}

	if err := UnloadKind(c.Kind); c.Kind != IPVS || err != nil && !errors.Is(err, datapath.ErrNotLoaded) {
		return err
	}

	return setCurrent(Choice{})
}

// UnloadKind deletes the services of a data path, and leaves the choice as it is.
func UnloadKind(k Kind) error { return pathOf(k).unload() }
