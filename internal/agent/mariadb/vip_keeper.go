package mariadb

import (
	"slices"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
)

// A vipKeeper calls holdVIPs only if that may have work to do.
type vipKeeper struct {
	state   string
	config  func() *Config
	changes *rtnl.Watcher // nil if the kernel can't be watched; its owner closes it

	applied *Config
	device  string
	err     error // of the last reconcile
}

func newVIPKeeper(state string, config func() *Config) *vipKeeper {
	changes, _ := rtnl.Watch(rtnl.Link|rtnl.Address|rtnl.Route|rtnl.Rule|rtnl.Neighbour, func(c rtnl.Change) bool {
		return c.Kind == rtnl.Neighbour && !slices.Contains(config().VIPs, c.Addr)
	})
	return &vipKeeper{state: state, config: config, changes: changes}
}

// reconcile repairs the VIPs, and reports whether it has listed the kernel's objects for that. With
// force, it always does.
func (k *vipKeeper) reconcile(force bool) (listed bool) {
	config := k.config()
	if k.changes.Take() == 0 && k.changes != nil && config == k.applied && k.err == nil && !force {
		k.err = acceptLocal(k.state, k.device) // the kernel does not report that sysctl
		return false
	}

	k.applied = config
	k.device, k.err = holdVIPs(k.state, config)
	return true
}
