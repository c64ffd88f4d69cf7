package config

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// droverRootRows holds the top-level keywords that keepalived does not have.
var droverRootRows = []row{
	{"drover", Acted, "Drover's own", func(b *builder, s *syntax.Statement) { opens(droverBlock)(b, s) }},
}

func drover(b *builder) *Drover { return &b.config.Drover }

var droverBlock = &blockKind{name: "drover", rows: slices.Concat([]row{
	{"mass_failure_guard", Acted, "if this percentage of all real servers fails at once, the pools stay unchanged", func(b *builder, s *syntax.Statement) {
		var unused int
		b.weightOrPercent(s, 1, &unused, &drover(b).MassFailureGuard)
		if unused > 0 {
			drover(b).MassFailureGuard = min(unused, 100)
		}
	}},
	{"metrics", Acted, "HOST:PORT with a loopback address, for Prometheus", func(b *builder, s *syntax.Statement) {
		address := b.text(s)
		host, _, err := net.SplitHostPort(address)
		ip, bad := netip.ParseAddr(host)
		if err != nil || host != "localhost" && (bad != nil || !ip.IsLoopback()) {
			b.Errorf(s, "%q: expected HOST:PORT with a loopback address", address)
			return
		}
		drover(b).MetricsAddress = address
	}},
	{"api_user", Acted, "USER ROLE [delegate]: lets a local user read, operate or administer through the API", (*builder).readAccess},
	{"api_group", Acted, "GROUP ROLE: the same for the members of a group", (*builder).readAccess},
	{"metrics_compatible", Acted, "adds the metrics of node_exporter's ipvs collector and of keepalived-exporter", func(b *builder, s *syntax.Statement) {
		if len(s.Values()) > 0 {
			b.Errorf(s, "expected no value")
			return
		}
		drover(b).MetricsCompatible = true
	}},
	{"no_probes", Acted, "the director sends no SYN, ARP or NDP probes for its verdict, which then finds fewer mistakes", func(b *builder, s *syntax.Statement) {
		if len(s.Values()) > 0 {
			b.Errorf(s, "expected no value")
			return
		}
		drover(b).NoProbes = true
	}},
	{"webhook", Acted, "KIND URL [SECRET]: generic, dingtalk, wecom or feishu", (*builder).readWebhook},
	{"data_path", Acted, "auto, bpf or ip_vs; a data path that is running stays until the next boot", func(b *builder, s *syntax.Statement) {
		switch kind := strings.Join(s.Values(), " "); kind {
		case "auto":
			drover(b).DataPath = ""
		case "bpf", "ip_vs":
			drover(b).DataPath = kind
		default:
			b.Errorf(s, "%q: expected auto, bpf or ip_vs", kind)
		}
	}},
	{"interface", Acted, "interfaces for the data path; without it Drover chooses them", func(b *builder, s *syntax.Statement) {
		drover(b).Interfaces = append(drover(b).Interfaces, s.Values()...)
	}},
	{"dns_zone", Acted, "NAME { ... }: answers DNS queries for this zone with the addresses of healthy sites", showsMistakes((*builder).readZone)},
	{"connection_sync", Acted, "sends connections to the other directors, so that they survive a failover", (*builder).readConnectionSync},
	{"bgp", Acted, "announces the VIPs to routers, so that all directors are active", showsMistakes((*builder).readBGP)},
	{"machines", Acted, "asks the agents of the real servers, and the other directors, how they are", (*builder).readMachines},
	{"discover", Acted, "NAME { ... }: adds the servers of a source to virtual servers; without one, those of the cluster whose agents offer NAME", showsMistakes((*builder).readDiscover)},
}, proxyRows)}

var webhookKinds = []string{"generic", "dingtalk", "wecom", "feishu"}

func (b *builder) readWebhook(s *syntax.Statement) {
	values := s.Values()
	if len(values) < 2 || len(values) > 3 || !slices.Contains(webhookKinds, values[0]) {
		b.Errorf(s, "expected %s, and a URL", joined(webhookKinds))
		return
	}
	u, err := url.Parse(values[1])
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		b.Errorf(s, "%q: expected a URL that begins with http:// or https://", MaskURL(values[1]))
		return
	}
	w := Webhook{At: s.At, Kind: values[0], URL: values[1]}
	if len(values) == 3 {
		w.Secret = values[2]
	}
	drover(b).Webhooks = append(drover(b).Webhooks, w)
}
