package datapath

import (
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// killed is what the steps of an upgrade panic with where a test ends it.
type killed string

// kill begins an upgrade that ends, as by kill -9, after a step.
func (d *installed) kill(after string) {
	d.t.Helper()

	defer func() {
		if p := recover(); p != killed(after) {
			d.t.Fatalf("not killed after %q: %v", after, p)
		}
	}()

	_, err := d.run(d.spec(), true, func(what string) {
		if what == after {
			panic(killed(what))
		}
	})
	must.NoError(d.t, err)
}

// TestSlowUpgradeKilled ends an upgrade in each of its phases. The data path works on, and each of the
// commands that come next mends it.
func TestSlowUpgradeKilled(t *testing.T) {
	tier.Slow(t)

	commands := []struct {
		name string
		run  func(d *installed) error
	}{
		{"upgrade", func(*installed) error { _, err := Upgrade(false); return err }},
		{"forced upgrade", func(*installed) error { _, err := Upgrade(true); return err }},
		{"change", func(d *installed) error {
			table, err := Open(true)
			if err != nil {
				return err
			}
			if err := table.Close(); err != nil {
				return err
			}

			_, err = Upgrade(false) // what was only prepared is left lying until then
			return err
		}},
		{"load", func(*installed) error {
			if _, err := Load(Options{Interfaces: []string{frontName}}); err != nil {
				return err
			}
			_, err := Upgrade(false)
			return err
		}},
		{"unload and load", func(d *installed) error {
			if err := Unload(); err != nil {
				return err
			}
			d.load()
			return nil
		}},
	}

	d := install(t)
	steps := []string{
		"pin stages", "pin all", "hook in back", "timer", "rename next_program_adopt_batch", "rename next_program_drover_xdp",
	}
	for i, step := range steps {
		d.kill(step)
		when := "killed after " + step
		d.works(when)
		d.turns(when)
		if table, err := Open(false); err != nil {
			t.Errorf("%s: read: %v", when, err)
		} else {
			must.NoError(t, table.Close())
		}

		if _, err := ReadStatus(); err != nil {
			t.Errorf("%s: status: %v", when, err)
		}

		next := commands[i%len(commands)]
		if err := next.run(d); err != nil {
			t.Fatalf("%s: %s: %v", when, next.name, err)
		}

		d.whole(when + ", then " + next.name)
	}
}

// TestSlowUpgradeKilledAtEachStep kills whoever carries on, each time one step later, with one interface on each hook.
func TestSlowUpgradeKilledAtEachStep(t *testing.T) {
	tier.Slow(t)

	d := install(t)
	d.move(pins.XDP, frontName)
	d.kill("pin all")
	d.killAtEachStep(upgrader.resumeUpgrade)

	_, err := Upgrade(false)
	must.NoError(t, err)
	d.whole("killed at each step")
}

// killAtEachStep repeats a change, and ends it after the first step that it has not taken before,
// until it gets through.
func (d *installed) killAtEachStep(change func(upgrader) error) {
	d.t.Helper()

	taken := map[string]bool{}
	try := func() (after any) {
		defer func() { after = recover() }()

		must.NoError(d.t, change(upgrader{folder: d.folder, step: func(what string) {
			if !taken[what] {
				taken[what] = true
				panic(killed(what))
			}
		}}))

		return nil
	}

	for after := try(); after != nil; after = try() {
		step, ok := after.(killed)
		if !ok {
			panic(after)
		}
		d.works("killed after " + string(step))
	}

	if len(taken) == 0 {
		d.t.Error("it took no step")
	}
}
