package vrrp

// Faults returns why each virtual router would be in FAULT if a Runner got these inputs. A router
// without a fault of its own has the fault of its sync group. Faults opens no socket.
func Faults(instances []Instance, in Inputs) [][]string {
	r := &Runner{links: in.Links}
	for i := range instances {
		vr := newRouter(&instances[i])
		if err := r.linkError(vr, r.links[vr.Interface]); err != nil {
			vr.linkFault = err.Error()
		}

		vr.tracked = in.Tracked[vr.Name]
		vr.collectFaults()
		r.routers = append(r.routers, vr)
	}

	ofGroup := r.groupFaults()
	all := make([][]string, len(instances))
	for i, vr := range r.routers {
		all[i] = vr.faults
		if all[i] == nil && ofGroup[vr.SyncGroup] != "" {
			all[i] = []string{"sync group " + vr.SyncGroup + ": " + ofGroup[vr.SyncGroup]}
		}
	}

	return all
}
