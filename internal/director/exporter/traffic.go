package exporter

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

var (
	kind     = describe("drover_datapath_info", "1 for the data path in use: bpf or ip_vs.", "kind")
	attached = describe("drover_datapath_attached", "1 for each interface of the data path.", "interface", "mode")
	hooks    = describe("drover_datapath_hook_info", "1 for the hook of each interface: xdp or tc.", "interface", "hook")
	carrying = describe("drover_datapath_effective_hook_info", "1 for the hook that carries each interface's traffic, with the reason.",
		"interface", "hook", "reason")
	refused  = describe("drover_datapath_device_drops_total", "Packets that a device did not send.", "interface", "reason")
	entries  = describe("drover_datapath_table_entries", "Entries of the connection table that are in use.")
	capacity = describe("drover_datapath_table_capacity", "Entries that the connection table has room for.")
	evicted  = describe("drover_datapath_table_evictions_total", "Closed connections that a full table ended early.")
	packets  = describe("drover_datapath_packets_total", "Packets, by what the data path did with them.", "verdict", "reason")

	// The label is not "service": that names a virtual_server, which can stand for several of the data path's services.
	serviceStats   = describeStats("drover_service_", "address")
	serverStats    = describeStats("drover_server_", "address", "server")
	serverActive   = describe("drover_server_active_connections", "ActiveConn of ipvsadm.", "address", "server")
	serverInactive = describe("drover_server_inactive_connections", "InActConn of ipvsadm.", "address", "server")
)

// statNames holds a Prometheus descriptor for each column of ipvsadm --stats.
type statNames struct{ connections, inPackets, outPackets, inBytes, outBytes *prometheus.Desc }

func describeStats(prefix string, labels ...string) *statNames {
	return &statNames{
		connections: describe(prefix+"connections_total", "New connections.", labels...),
		inPackets:   describe(prefix+"incoming_packets_total", "Packets from clients.", labels...),
		outPackets:  describe(prefix+"outgoing_packets_total", "Packets to clients; only NAT sees them.", labels...),
		inBytes:     describe(prefix+"incoming_bytes_total", "Bytes from clients.", labels...),
		outBytes:    describe(prefix+"outgoing_bytes_total", "Bytes to clients; only NAT sees them.", labels...),
	}
}

func (s sink) stats(names *statNames, n *lvs.Stats, labels ...string) {
	s.counter(names.connections, n.Conns, labels...)
	s.counter(names.inPackets, n.InPkts, labels...)
	s.counter(names.outPackets, n.OutPkts, labels...)
	s.counter(names.inBytes, n.InBytes, labels...)
	s.counter(names.outBytes, n.OutBytes, labels...)
}

func (s sink) traffic(services []lvs.ServiceState) {
	for _, service := range services {
		address := service.Text()
		s.stats(serviceStats, &service.Stats, address)

		for _, d := range service.Destinations {
			server := d.Addr.String()
			s.stats(serverStats, &d.Stats, address, server)
			s.gauge(serverActive, float64(d.ActiveConns), address, server)
			s.gauge(serverInactive, float64(d.InactConns), address, server)
		}
	}
}

func (s sink) dataPath(status *datapath.Status) {
	if status.Hookless { // alerts take the absence of this metric for a missing data path
		s.gauge(attached, 1, "all", status.Kind)
	}

	for _, i := range status.Interfaces {
		if slices.Contains(status.Detached, i.Name) {
			continue
		}
		s.gauge(attached, 1, i.Name, i.Mode)
		s.gauge(hooks, 1, i.Name, string(i.Hook))
		s.gauge(carrying, 1, i.Name, string(i.EffectiveHook), i.EffectiveWhy)
	}

	for _, r := range status.Refusals {
		s.counter(refused, r.Packets, r.Interface, r.Reason)
	}

	s.gauge(kind, 1, status.Kind)
	if status.ThisVersion || status.Capacity > 0 {
		s.gauge(entries, float64(status.Connections))
	}
	if status.Capacity == 0 { // it has no BPF maps that this version of Drover can read
		return
	}

	s.gauge(capacity, float64(status.Capacity))
	s.counter(evicted, status.Evicted)

	for _, c := range status.Counters {
		s.counter(packets, c.Value, c.Verdict, c.Name)
	}
}
