package ipvs

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const notesFile = "notes.json"

// leaveQuiescent is the sysctl that makes persistent clients leave servers of weight 0. ip_vs has
// no such switch for one server, so it is on while a server of a persistent service is draining.
const leaveQuiescent = "expire_quiescent_template"

// notes hold what ip_vs can't store.
type notes struct {
	Servers    map[string]map[netip.AddrPort]note `json:"servers"`    // the servers of weight 0, by service
	Overridden map[string]string                  `json:"overridden"` // the operator's values of the sysctls that we have set
	Waiting    map[string]lvs.ServiceKey          `json:"waiting"`    // the services that make new connections wait

	changed bool
}

// A note describes a server of weight 0.
type note struct {
	Drain      bool  `json:"drain,omitempty"`
	Persistent bool  `json:"persistent,omitempty"` // its service is
	LastWeight int32 `json:"last_weight,omitempty"`
}

// readNotes returns the notes. A file that can't be read counts as empty: forwarding does not depend on it.
func (t *Table) readNotes() *notes {
	if t.notes != nil {
		return t.notes
	}

	t.notes = &notes{}
	text, err := os.ReadFile(filepath.Join(t.folder, notesFile))
	if err == nil && json.Unmarshal(text, t.notes) != nil {
		t.notes = &notes{}
	}

	if t.notes.Servers == nil {
		t.notes.Servers = map[string]map[netip.AddrPort]note{}
	}
	if t.notes.Waiting == nil {
		t.notes.Waiting = map[string]lvs.ServiceKey{}
	}
	if t.notes.Overridden == nil {
		t.notes.Overridden = map[string]string{}
	}

	return t.notes
}

func (t *Table) markDraining(s *lvs.ServiceState) {
	for i := range s.Destinations {
		if d := &s.Destinations[i]; d.Weight == 0 {
			d.Drain = t.readNotes().Servers[s.Text()][d.Addr].Drain
		}
	}
}

// LastWeight returns the last weight above 0 that Drover has seen a server have, or 0.
func (t *Table) LastWeight(k lvs.ServiceKey, server netip.AddrPort) (int32, error) {
	_, d, err := t.server(k, server)
	if err != nil || d.Weight > 0 {
		return d.Weight, err
	}
	return t.readNotes().Servers[k.Text()][server].LastWeight, nil
}

// updateNotes records the servers of weight 0 in the transaction's services.
func (t *Table) updateNotes() error {
	n := t.readNotes()
	for _, s := range t.tx.order {
		name := s.key.Text()
		switch now := notesOf(s, n.Servers[name]); {
		case maps.Equal(now, n.Servers[name]):
		case len(now) == 0:
			delete(n.Servers, name)
			n.changed = true
		default:
			n.Servers[name] = now
			n.changed = true
		}
	}

	if !n.changed {
		return nil
	}

	if err := t.overrideForDrains(n); err != nil && t.Warn != nil { // a container's /proc/sys is read-only
		t.Warn(fmt.Sprintf("can't change net.ipv4.vs.%s, which makes persistent clients leave a draining server: %v",
			leaveQuiescent, err))
	}

	text, err := json.Marshal(n)
	if err != nil {
		return err
	}

	if err := atomicfile.Write(filepath.Join(t.folder, notesFile), text, 0o600); err != nil {
		return fmt.Errorf("record the draining servers: %w", err)
	}

	n.changed = false
	return nil
}

func notesOf(s *staged, old map[netip.AddrPort]note) map[netip.AddrPort]note {
	if s.desired == nil {
		return nil
	}

	now := map[netip.AddrPort]note{}
	for _, d := range s.desired.Destinations {
		if d.Weight > 0 {
			continue
		}

		n := note{Drain: d.Drain, Persistent: d.Drain && s.desired.Flags&lvs.Persistent != 0}
		if i := indexOf(s.before, d.Addr); i >= 0 {
			n.LastWeight = s.before.Destinations[i].Weight
			if n.LastWeight == 0 {
				n.LastWeight = old[d.Addr].LastWeight
			}
		}

		if n != (note{}) {
			now[d.Addr] = n
		}
	}

	return now
}

// overrideForDrains turns leaveQuiescent on when the first server of a persistent service begins to drain, and restores
// it after the last. A failure leaves the notes as they are, so the next call tries again.
func (t *Table) overrideForDrains(n *notes) error {
	needed := false
	for _, servers := range n.Servers {
		for _, s := range servers {
			needed = needed || s.Persistent
		}
	}

	switch own, overridden := n.Overridden[leaveQuiescent]; {
	case needed && !overridden:
		own, err := t.kernel.setting(leaveQuiescent)
		if err == nil {
			err = t.writeSetting(leaveQuiescent, "1")
		}
		if err != nil {
			return err
		}

		n.Overridden[leaveQuiescent] = own

	case overridden && !needed:
		if err := t.writeSetting(leaveQuiescent, own); err != nil {
			return err
		}
		delete(n.Overridden, leaveQuiescent)
	}

	return nil
}
