package migrate

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// memoryThreshold is the one tune that does not move: ip_vs counts pages, and BPF entries.
const memoryThreshold = "amemthresh"

// copyTable replaces the services, timeouts and tunes of a table. If that table gets no packets yet (idle), a drained
// server first has its last weight there, so that it can return to it.
func copyTable(from, to Table, services []lvs.ServiceState, settings map[string]int32, idle bool) error {
	timeouts, err := from.Timeouts()
	if err != nil {
		return err
	}

	var drained []func() error
	err = transact(to, func() error {
		if err := to.Flush(); err != nil {
			return err
		}

		for _, s := range slices.Backward(services) { // both tables list the newest first
			s.Stats = lvs.Stats{}
			if err := to.AddService(s.Service); err != nil {
				return fmt.Errorf("add %s: %w", s.ServiceKey, err)
			}

			for _, d := range slices.Backward(s.Destinations) {
				d.ActiveConns = 0
				d.InactConns = 0
				d.PersistConns = 0
				d.Stats = lvs.Stats{}

				first := d
				if d.Weight == 0 && idle {
					if last, _ := from.LastWeight(s.ServiceKey, d.Addr); last > 0 { // 0 after an error
						first.Weight = last
						first.Drain = false
						drained = append(drained, func() error { return to.EditDestination(s.ServiceKey, d) })
					}
				}

				if err := to.AddDestination(s.ServiceKey, first); err != nil {
					return fmt.Errorf("add %s to %s: %w", d.Addr, s.ServiceKey, err)
				}
			}
		}

		if err := to.SetTimeouts(timeouts); err != nil {
			return err
		}

		return to.SetTunes(tunes(settings)...)
	})
	if err != nil || len(drained) == 0 {
		return err
	}

	return transact(to, func() error {
		for _, edit := range drained {
			if err := edit(); err != nil {
				return err
			}
		}
		return nil
	})
}

// transact commits the changes of f. After an error the caller must close the table, which discards them.
func transact(t Table, f func() error) error {
	if err := t.Begin(); err != nil {
		return err
	}

	if err := f(); err != nil {
		return err
	}

	return t.Commit()
}

func valuesOf(all []datapath.Tune) map[string]int32 {
	values := map[string]int32{}
	for _, t := range all {
		values[t.Name] = t.SavedValue()
	}
	return values
}

// sharedTunes returns BPF's values of the tunes that this kernel's ip_vs has too.
func sharedTunes(bpf, kernel Table) map[string]int32 {
	own := valuesOf(bpf.Tunes())
	shared := map[string]int32{}
	for _, t := range kernel.Tunes() {
		if value, found := own[t.Name]; found && t.Name != memoryThreshold {
			shared[t.Name] = value
		}
	}

	return shared
}

func tunes(values map[string]int32) (all []datapath.Tune) {
	for _, t := range datapath.DefaultTunes() {
		if value, found := values[t.Name]; found {
			t.Value = value
			all = append(all, t)
		}
	}

	return all
}
