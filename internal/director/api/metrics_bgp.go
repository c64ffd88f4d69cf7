package api

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

var (
	bgpUp        = metric("bgp_session_up", "1 if the BGP session is established.", "neighbor")
	bgpFalls     = metric("bgp_session_falls_total", "How often the BGP session was lost.", "neighbor")
	bgpRoutes    = metric("bgp_session_routes", "Routes that the router was sent.", "neighbor")
	bgpAnnounced = metric("bgp_vip_announced", "1 if the VIP is announced to a router.", "vip")
	bgpDrained   = metric("bgp_drained", "1 while an operator has drained this director.")
	bgpDraining  = metric("bgp_draining", "1 while FULLNAT connections may still need a drained director.")
)

func collectBGP(out chan<- prometheus.Metric, gauge func(*prometheus.Desc, float64, ...string), b *status.BGP) {
	if b == nil {
		return
	}

	gauge(bgpDrained, boolValue(b.Drain != nil))
	gauge(bgpDraining, boolValue(b.Draining))

	for _, n := range b.Neighbors {
		gauge(bgpUp, boolValue(n.Up), n.Address.String())
		gauge(bgpRoutes, float64(n.Routes), n.Address.String())
		out <- prometheus.MustNewConstMetric(bgpFalls, prometheus.CounterValue, float64(n.Falls), n.Address.String())
	}

	for _, r := range b.Routes {
		gauge(bgpAnnounced, boolValue(r.Announced), r.VIP.String())
	}
}
