package director

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/director/pools"
)

// Clear removes the services that a stopped director has left in the data path, and returns their number.
func Clear(getenv func(string) string) (removed int, err error) {
	socket, err := RunFile(".sock")
	if err != nil {
		return 0, err
	}

	if c, err := net.DialTimeout("unix", socket, time.Second); err == nil {
		return 0, errors.Join(c.Close(), fmt.Errorf("%w: stop it first", api.ErrRunning))
	}

	state, err := LastState(getenv)
	if err != nil {
		return 0, err
	}

	removed, err = pools.Clear(state, func() (pools.Table, error) {
		t, err := active.Open(true)
		if err != nil {
			return nil, err
		}
		return t, nil
	})

	return removed, unlessNotLoaded(err)
}
