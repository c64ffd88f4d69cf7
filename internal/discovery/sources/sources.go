// Package sources opens the registry that a discover block names.
package sources

import (
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/consul"
	"github.com/drover-lvs/drover/internal/discovery/dns"
	"github.com/drover-lvs/drover/internal/discovery/kubernetes"
	"github.com/drover-lvs/drover/internal/discovery/prometheus"
	"github.com/drover-lvs/drover/internal/discovery/zookeeper"
)

// Open returns the registry of a source, or nil if that is broken or the cluster's agents. A
// registry does nothing until it is watched.
func Open(s *discoverconf.Source) discovery.Registry {
	switch {
	case s.File != "":
		return prometheus.File(s.File)
	case s.URL != nil:
		return prometheus.URL(*s.URL)
	case s.DNS != nil:
		return dns.New(*s.DNS)
	case s.ZooKeeper != nil:
		return zookeeper.New(s.ZooKeeper)
	case s.Kubernetes != nil:
		return kubernetes.New(s.Kubernetes)
	case s.Consul != nil:
		return consul.New(s.Consul)
	}

	return nil
}
