package pools

import (
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// stop runs the shutdown notifications and saves the state. It leaves the services in the data path unless
// lvs_flush_on_stop is set.
func (d *Director) stop() {
	d.notifyOmega()

	if d.config.Global.FlushOnStop != config.FlushNothing {
		if err := d.removeManaged(); err != nil {
			d.host.Log.Error("the services stay in the data path", "error", err)
		}
	}

	d.saveNow()
	d.host.Log.Info("the director has stopped", "ran", d.options.Now().Sub(d.startedAt).Round(time.Second))
}

// removeManaged removes all services that this director added from the data path.
func (d *Director) removeManaged() error {
	if err := removeAll(d.options.Open, d.managed); err != nil {
		return err
	}

	d.managed = map[lvs.ServiceKey][]destinationAddr{}
	return nil
}

// removeAll removes services from the data path in one transaction.
func removeAll(open func() (Table, error), gone map[lvs.ServiceKey][]destinationAddr) error {
	t, err := open()
	if err != nil {
		return err
	}

	if err := t.Begin(); err != nil {
		return joinClose(err, t)
	}

	if err := removeServices(t, gone); err != nil {
		return joinClose(err, t)
	}

	return joinClose(t.Commit(), t)
}

// joinClose closes t. It returns err, or else the error of Close.
func joinClose(err error, t Table) error {
	closeErr := t.Close()
	if err == nil && closeErr != nil {
		return fmt.Errorf("close the table: %w", closeErr)
	}

	return err
}
