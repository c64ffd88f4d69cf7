package director

import (
	"context"
	"net/netip"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/director/accounts"
	"github.com/drover-lvs/drover/internal/director/allow"
	"github.com/drover-lvs/drover/internal/director/anycast"
	"github.com/drover-lvs/drover/internal/director/bfd"
	"github.com/drover-lvs/drover/internal/director/examiner"
	"github.com/drover-lvs/drover/internal/director/exporter"
	"github.com/drover-lvs/drover/internal/director/failover"
	"github.com/drover-lvs/drover/internal/director/hookwatch"
	"github.com/drover-lvs/drover/internal/director/machines"
	"github.com/drover-lvs/drover/internal/director/membership"
	"github.com/drover-lvs/drover/internal/director/monitor"
	"github.com/drover-lvs/drover/internal/director/nameserver"
	"github.com/drover-lvs/drover/internal/director/notify"
	"github.com/drover-lvs/drover/internal/director/peersync"
	"github.com/drover-lvs/drover/internal/director/pools"
	"github.com/drover-lvs/drover/internal/director/reach"
	"github.com/drover-lvs/drover/internal/director/sharedconfig"
	"github.com/drover-lvs/drover/internal/director/snmp"
	"github.com/drover-lvs/drover/internal/director/urgency"
	"github.com/drover-lvs/drover/internal/director/verdict"
	"github.com/drover-lvs/drover/internal/director/weights"
)

// parts holds the director's components that the API and the dumps call directly.
type parts struct {
	pools    *pools.Director
	bfd      *bfd.Part
	sync     *peersync.Manager
	routers  *failover.Manager
	shared   *sharedconfig.Part
	machines *machines.Part
}

// addParts creates the parts of a director. A new part needs its own package, and a line here. If it has a block in
// keepalived.conf, package config/parts lists that.
//
// The order matters: a director must have its services and its peers' connections before it can become MASTER, and must
// give up its VIPs before connection sync ends.
func addParts(ctx context.Context, d *daemon.Director, o *Options, state pools.Store) *parts {
	extend := daemon.NewSupervisor(o.Getenv).Extend
	host := d.Host()
	path := &dataPath{log: o.Log, load: o.LoadDataPath, extend: extend}
	p := &parts{}

	daemon.AddVital(d, &notify.Lifecycle{Log: o.Log, Abort: ctx.Done(), Extend: extend})
	daemon.AddVital(d, urgency.New(o.Log))
	path.chooser = daemon.AddVital(d, newChooser(o.Log, o.DataPath, state))
	path.allow = daemon.AddVital(d, &allow.Part{Log: o.Log, With: path.withAccess})
	daemon.AddVital(d, &path.standby)

	daemon.AddVital(d, notify.New(host.Log))
	p.pools = daemon.AddVital(d, pools.New(host, path.forPools(ctx, state)))
	p.bfd = daemon.AddVital(d, bfd.NewPart(host, p.pools))
	p.sync = daemon.AddVital(d, peersync.New(host, openConnections, p.pools))
	p.sync.RunDaemon = active.RunSyncDaemon
	p.sync.Services = readServices
	p.sync.NoteBehind = func() { noteSyncBehind(o.Log) }

	hooks := hookwatch.New(path.forHooks(o.Loader.VRRPOnly, func(unable map[string]bool) {
		p.routers.SetUnable(unable)
	}))
	daemon.AddVital(d, hooks.Gate())

	outages := reach.New(reach.Options{
		Pools:     p.pools.Status,
		Routers:   func() any { return p.routers.Status() },
		SetCutOff: func(names map[string]bool) { p.routers.SetCutOff(names) },
	})

	routes := daemon.AddVital(d, anycast.New(host, anycast.Options{
		Sync:        p.sync,
		Pools:       p.pools,
		DataPath:    []anycast.Reporter{path.chooser, hooks, outages},
		FollowBFD:   p.bfd.Follow,
		DrainFile:   besideState(state.Path, drainSuffix),
		InterfaceTo: hookwatch.InterfaceTo,
		CountOwned:  countOwned,
		EndOrphans:  endOrphans,
		KeepLocal:   func(needed []netip.Addr) { p.routers.KeepLocal(needed) },
	}))

	p.routers = daemon.AddVital(d, failover.New(host, path.forRouters(o.Loader.VRRPOnly), p.pools, p.sync, p.bfd))
	daemon.Add(d, "discover", newDiscover(d, o, state, p.pools))
	others := daemon.Add(d, "machines", machines.New(host, p.pools, readServices, readStandby))
	others.Connections = scanConnections
	p.machines = others
	daemon.Add(d, "weights", weights.New(host, p.pools, others.Summaries))
	daemon.Add(d, "monitor", monitor.New(d, readServices, others)).KeepIn(besideState(state.Path, pastSuffix), host.Log)
	daemon.Add(d, "exporter", exporter.New(host, readServices))

	subagent := daemon.Add(d, "snmp", snmp.New(host, o.SNMP, snmp.Sources{
		Version:  o.Version,
		VRRP:     p.routers.Running,
		Pools:    p.pools.Running,
		Services: readServices,
		Host:     snmp.ReadHost,
	}))

	p.routers.OnInvalid = subagent.Invalid
	daemon.Add(d, "hookwatch", hooks)
	daemon.Add(d, "reach", outages)
	daemon.Add(d, "synproxy", newLender(datapath.Lend))
	daemon.Add(d, "routewatch", routes.Watch(readServices, p.sync.Peers))

	judge := verdict.New(host)
	daemon.Add(d, "examiner", examiner.New(host, o.Loader.VRRPOnly, judge.Wake))
	daemon.Add(d, "nameserver", nameserver.New(host))
	daemon.Add(d, "membership", membership.New())

	source := cluster.Source{Folder: cluster.Folder(o.Getenv)}
	p.shared = daemon.Add(d, "sharedconfig", sharedconfig.New(o.Editor, source))
	daemon.Add(d, "accounts", accounts.New(source))
	daemon.Add(d, "verdict", judge) // last, because it reads the status of the others

	return p
}
