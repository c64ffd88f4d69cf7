package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Table is the part of active.Table that a Move uses.
type Table interface {
	ipvsadm.Store
	LastWeight(lvs.ServiceKey, netip.AddrPort) (int32, error)
	Tunes() []datapath.Tune
	SetTunes(...datapath.Tune) error
	PrepareAccessRules([]lvs.AccessRule) (set func() error, err error)
	SetMarks([]lvs.MarkRule) error
	SetVIPs([]datapath.VIP) error
}

// A Host has both data paths and the journal. Package active documents most methods.
type Host interface {
	Current() active.Kind
	Switch(active.Kind) error
	Forget() error
	Load(active.Kind) error
	Unload(active.Kind) error
	Open(k active.Kind, change bool) (Table, error)
	Adopt(active.Kind, []lvs.SyncedConnection) error // ip_vs may lose some, or add them later
	EndLeases() error
	Sleep(context.Context, time.Duration) error
	Journal() (*Journal, error) // nil if there is none
	Record(*Journal) error      // nil removes it
}

const format = 1

// A Journal records a run from its first change to its last. It needs no list of steps, because the
// data paths show which are done. It ends with a reboot, as they do.
type Journal struct {
	Format  int                `json:"format"`
	To      active.Kind        `json:"to"`
	Foreign bool               `json:"foreign,omitempty"` // another program has set up ip_vs
	Claimed bool               `json:"claimed,omitempty"` // that table is recorded as the data path
	Tunes   map[string]int32   `json:"tunes"`             // of the old data path
	Before  map[string]Traffic `json:"before"`
}

// A Machine is the Host of the calling thread's network namespace.
type Machine struct {
	Options  datapath.Options // for loading BPF
	Warnings []string         // from loading it, and from recording the choice

	folder  string
	unlock  func()
	mirrors []active.Mirror

	warnedOfRecord bool
}

// Here returns this Machine. It fails if another process is moving it.
func Here() (*Machine, error) {
	cookie, err := namespace.Cookie()
	if err != nil {
		return nil, err
	}

	h := &Machine{folder: filepath.Join(pins.RunFolder(), "migrate", strconv.FormatUint(cookie, 10))}
	if err := errors.Join(os.MkdirAll(pins.RunFolder(), 0o755), os.MkdirAll(h.folder, 0o700)); err != nil {
		return nil, fmt.Errorf("make the folder for the journal: %w", err)
	}

	h.unlock, err = pins.LockFolder(h.folder, 0)
	if errors.Is(err, pins.ErrLocked) {
		return nil, errors.New(`another "drover migrate" is running: wait for it to end`)
	}

	return h, err
}

// Close releases the Machine.
func (h *Machine) Close() (err error) {
	for _, m := range h.mirrors {
		err = errors.Join(err, m.Close())
	}
	h.unlock()
	return err
}

// Current implements Host.
func (*Machine) Current() active.Kind { return active.Current().Kind }

// Switch implements Host. A full or read-only state folder is only a warning, because it would stop the way back too.
func (h *Machine) Switch(k active.Kind) error {
	err := active.Switch(active.Choice{Kind: k, Why: "drover migrate chose it"})
	if !errors.Is(err, active.ErrNotLasting) {
		return err
	}

	if !h.warnedOfRecord {
		h.Warnings = append(h.Warnings, err.Error())
		h.warnedOfRecord = true
	}

	return nil
}

// Forget implements Host.
func (*Machine) Forget() error { return active.Forget() }

// Load implements Host.
func (h *Machine) Load(k active.Kind) error {
	o := h.Options
	if k == active.IPVS || pins.HasDirector() { // loaded programs keep their interfaces and size
		o = datapath.Options{}
	}

	loaded, err := active.LoadKind(k, o)
	if err != nil {
		return fmt.Errorf("load %s: %w", k.Name(), err)
	}

	h.Warnings = append(h.Warnings, loaded.Warnings...)
	return nil
}

// Unload implements Host.
func (*Machine) Unload(k active.Kind) error { return active.UnloadKind(k) }

// Open implements Host.
func (*Machine) Open(k active.Kind, change bool) (Table, error) { return active.OpenKind(k, change) }

// Adopt implements Host. A Mirror skips what it has sent before, so each call has its own. It stays
// open, because closing it stops the kernel's daemon.
func (h *Machine) Adopt(k active.Kind, all []lvs.SyncedConnection) error {
	m := active.MirrorOf(k)
	h.mirrors = append(h.mirrors, m)
	_, err := m.Adopt(all)
	return err
}

// EndLeases implements Host.
func (*Machine) EndLeases() error { return datapath.EndLeases() }

// Sleep implements Host.
func (*Machine) Sleep(ctx context.Context, d time.Duration) error { return sleep.For(ctx, d) }

func (h *Machine) journalPath() string { return filepath.Join(h.folder, "journal.json") }

// Journal implements Host.
func (h *Machine) Journal() (*Journal, error) {
	text, err := os.ReadFile(h.journalPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	j := &Journal{}
	err = json.Unmarshal(text, j)
	knownTarget := j.To == active.BPF || j.To == active.IPVS
	switch {
	case j.Format > format:
		return nil, fmt.Errorf("%s is from a later version\nfinish the move with the version of Drover that began it",
			h.journalPath())
	case err != nil || j.Format != format || !knownTarget:
		return nil, fmt.Errorf("%s is damaged\n"+`remove it, and see what is left with "drover migrate --dry-run"`, h.journalPath())
	}

	return j, nil
}

// Record implements Host.
func (h *Machine) Record(j *Journal) error {
	if j == nil {
		return os.Remove(h.journalPath())
	}

	text, err := json.Marshal(j)
	if err != nil {
		return err
	}

	return atomicfile.Write(h.journalPath(), append(text, '\n'), 0o600)
}
