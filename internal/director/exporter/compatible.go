package exporter

import (
	"fmt"
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Metrics with the names that node_exporter's ipvs collector uses.
var (
	backendLabels   = []string{"local_address", "local_port", "remote_address", "remote_port", "proto", "local_mark"}
	nodeStats       = describeStats("node_ipvs_")
	backendActive   = describe("node_ipvs_backend_connections_active", "ActiveConn of ipvsadm.", backendLabels...)
	backendInactive = describe("node_ipvs_backend_connections_inactive", "InActConn of ipvsadm.", backendLabels...)
	backendWeight   = describe("node_ipvs_backend_weight", "The weight in force.", backendLabels...)
)

func (s sink) nodeExporter(services []lvs.ServiceState) {
	var sum lvs.Stats
	for _, service := range services {
		sum.Conns += service.Stats.Conns
		sum.InPkts += service.Stats.InPkts
		sum.OutPkts += service.Stats.OutPkts
		sum.InBytes += service.Stats.InBytes
		sum.OutBytes += service.Stats.OutBytes

		address := service.Addr.Addr().String()
		protocol := service.Protocol.String()
		mark := ""
		if service.Mark != 0 { // as /proc/net/ip_vs writes it
			address = ""
			protocol = "FWM"
			mark = fmt.Sprintf("%08X", service.Mark)
		}

		for _, d := range service.Destinations {
			labels := []string{address, strconv.Itoa(int(service.Addr.Port())), d.Addr.Addr().String(), strconv.Itoa(int(d.Addr.Port())), protocol, mark}
			s.gauge(backendActive, float64(d.ActiveConns), labels...)
			s.gauge(backendInactive, float64(d.InactConns), labels...)
			s.gauge(backendWeight, float64(d.Weight), labels...)
		}
	}

	s.stats(nodeStats, &sum)
}

// Metrics with the names that keepalived-exporter uses.
var (
	keepalivedUp = describe("keepalived_up", "1 while the director runs.")
	vrrpState    = describe("keepalived_vrrp_state", "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT.", "iname", "intf", "vrid", "ip_address")
	stateNumbers = map[string]float64{
		status.StateInit:   0,
		status.StateBackup: 1,
		status.StateMaster: 2,
		status.StateFault:  3,
	}
	// vrrpCounters maps keepalived-exporter's counter names to the keys of status.RouterStatus.Counters.
	vrrpCounters = map[string]string{
		"advertisements_received":        "received",
		"advertisements_sent":            "sent",
		"become_master":                  "became_master",
		"release_master":                 "released_master",
		"priority_zero_received":         "priority_zero_received",
		"priority_zero_sent":             "priority_zero_sent",
		"packet_length_errors":           "wrong_length",
		"advertisements_interval_errors": "wrong_advertisement_interval",
		"ip_ttl_errors":                  "wrong_ttl",
		"invalid_type_received":          "wrong_invalid_type",
		"address_list_errors":            "wrong_address_list",
		"authentication_invalid":         "wrong_invalid_auth_type",
		"authentication_mismatch":        "wrong_auth_type_mismatch",
		"authentication_failure":         "wrong_auth_failure",
	}
)

func (s sink) keepalived(routers []status.RouterStatus) {
	s.gauge(keepalivedUp, 1)
	for _, r := range routers {
		for _, vip := range r.Addresses {
			s.gauge(vrrpState, stateNumbers[r.State], r.Name, r.Interface, strconv.Itoa(int(r.VRID)), vip.String())
		}
	}

	for theirs, ours := range vrrpCounters {
		d := describe("keepalived_"+theirs+"_total", "The event "+ours+" of drover_vrrp_events_total.", "iname", "intf", "vrid")
		for _, r := range routers {
			s.counter(d, r.Counters[ours], r.Name, r.Interface, strconv.Itoa(int(r.VRID)))
		}
	}
}
