package voter

import (
	"crypto/rand"
	"net/netip"
	"net/url"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
)

func peerURL(address netip.AddrPort) url.URL { return url.URL{Scheme: "https", Host: address.String()} }

// configure returns etcd's settings for a small state that changes seldom, apart from locks.
func configure(o Options) *embed.Config {
	c := embed.NewConfig()
	c.Name = o.Name
	c.Dir = o.Folder
	c.ListenPeerUrls = nil
	c.ListenClientUrls = nil
	c.AdvertisePeerUrls = []url.URL{peerURL(o.Address)}
	c.AdvertiseClientUrls = c.AdvertisePeerUrls
	c.PeerTLSInfo = transport.TLSInfo{CertFile: o.CertFile, KeyFile: o.KeyFile, TrustedCAFile: o.CAFile}
	c.TlsMinVersion = "TLS1.3"
	c.ZapLoggerBuilder = embed.NewZapLoggerBuilder(newLogger(o.Log).WithOptions(onCrash(o.Folder)...))
	c.EnableGRPCGateway = false

	// Heartbeats are most of an idle voter's work. An election begins after 1 s as by default, and etcd wants five in that time.
	c.TickMs = 200

	c.InitialCluster = c.InitialClusterFromName(o.Name)
	c.InitialClusterToken = rand.Text() // a new cluster gets a new ID, so members of an old one can't join it
	c.ForceNewCluster = o.Alone
	if len(o.Peers) > 0 {
		var peers []string
		for name, address := range o.Peers {
			u := peerURL(address)
			peers = append(peers, name+"="+u.String())
		}

		c.InitialCluster = strings.Join(peers, ",")
		c.ClusterState = embed.ClusterStateFlagExisting
	}

	// Old revisions and log entries are what would make memory and the database grow.
	c.AutoCompactionMode = embed.CompactorModePeriodic
	c.AutoCompactionRetention = "1m"
	c.SnapshotCount = 2000
	c.SnapshotCatchUpEntries = 1000
	c.MaxSnapFiles = 2
	c.MaxWalFiles = 2
	c.QuotaBackendBytes = 512 << 20
	c.BootstrapDefragThresholdMegabytes = 16
	c.MaxConcurrentStreams = 4096
	return c
}
