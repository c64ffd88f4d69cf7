package vrrp

// Faults returns why each virtual router would be in FAULT if a Runner got these inputs. A router
// without a fault of its own has that of its sync group. Faults opens no socket.
func Faults(instances []Instance, in Inputs) [][]string {
	r := &Runner{links: in.Links}
	for i := range instances {
		x := newRouter(&instances[i])
		if err := r.usable(x, r.links[x.Interface]); err != nil {
			x.linkFault = err.Error()
		}

		x.tracked = in.Tracked[x.Name]
		x.collectFaults()
		r.routers = append(r.routers, x)
	}

	ofGroup := r.groupFaults()
	all := make([][]string, len(instances))
	for i, x := range r.routers {
		all[i] = x.faults
		if all[i] == nil && ofGroup[x.SyncGroup] != "" {
			all[i] = []string{"sync group " + x.SyncGroup + ": " + ofGroup[x.SyncGroup]}
		}
	}

	return all
}
