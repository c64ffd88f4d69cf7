package examine

import (
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// KubernetesDevices are the dummy devices on which kube-proxy and kube-router keep the addresses of
// a cluster's Services.
var KubernetesDevices = []string{"kube-ipvs0", "kube-dummy-if"}

// leaveOutKubernetes drops the services that a Kubernetes node has for its cluster: all that
// keepalived.conf lacks. They follow other rules: a Service may have no endpoint, and the cluster's
// network routes the replies.
func (s *source) leaveOutKubernetes(r *Report, h *host) {
	if !r.Has(IPVS) ||
		!slices.ContainsFunc(KubernetesDevices, func(name string) bool { return h.link(name).index != 0 }) {
		return
	}

	before := len(s.Services)
	s.kubernetes = true
	s.Services = s.own(s.Services)
	if n := before - len(s.Services); n > 0 {
		r.Skip(fmt.Sprintf("%d of the services in ip_vs: Kubernetes manages them", n), fmt.Sprintf("ip_vs 中的 %d 个服务：它们由 Kubernetes 管理", n))
	}

	if len(s.Services) == 0 {
		r.Roles = slices.DeleteFunc(r.Roles, func(role Role) bool { return role == IPVS })
	}
}

// own returns the services that are not Kubernetes'. It reuses the slice.
func (s *source) own(services []lvs.ServiceState) []lvs.ServiceState {
	if !s.kubernetes {
		return services
	}

	return slices.DeleteFunc(services, func(o lvs.ServiceState) bool {
		return s.Config == nil ||
			!slices.ContainsFunc(s.Config.VirtualServers, func(v config.VirtualServer) bool {
				return slices.Contains(v.Services, o.ServiceKey)
			})
	})
}
