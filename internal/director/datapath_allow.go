package director

import (
	"errors"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/allow"
)

// withAccess implements allow.Part.With.
func (p *dataPath) withAccess(change bool, f func(allow.Table) error) error {
	if active.Current().Kind == active.IPVS {
		return nil
	}
	if !change {
		return unlessNotLoaded(active.With(false, func(t active.Table) error { return f(t) }))
	}

	t, err := p.open()
	if err != nil {
		return unlessNotLoaded(err)
	}

	return errors.Join(f(t), t.Close())
}
