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
	{"drover", Acted, "Drover's own", func(b *Builder, s *syntax.Statement) { opens(b.drover)(b, s) }},
}

func drover(b *Builder) *Drover { return &b.Config.Drover }

// droverBlock returns the kind of the block drover { }, with the keywords of the parts. read returns what reads a part's block.
func droverBlock(parts []*Part, read func(*Part) readFunc) *blockKind {
	rows := slices.Clone(droverRows)
	for _, p := range parts {
		rows = append(rows, row{p.Keyword, Acted, p.Help, read(p)})
	}
	return &blockKind{name: "drover", rows: append(rows, proxyRows...)}
}

func unread(*Part) readFunc { return nil }

var droverRows = []row{
	{"mass_failure_guard", Acted, "if this percentage of all real servers fails at once, the pools stay unchanged", func(b *Builder, s *syntax.Statement) {
		var unused int
		b.weightOrPercent(s, 1, &unused, &drover(b).MassFailureGuard)
		if unused > 0 {
			drover(b).MassFailureGuard = min(unused, 100)
		}
	}},
	{"metrics", Acted, "HOST:PORT with a loopback address, for Prometheus", func(b *Builder, s *syntax.Statement) {
		address := b.Text(s)
		host, _, err := net.SplitHostPort(address)
		ip, bad := netip.ParseAddr(host)
		if err != nil || host != "localhost" && (bad != nil || !ip.IsLoopback()) {
			b.Errorf(s, "%q: expected HOST:PORT with a loopback address", address)
			return
		}
		drover(b).MetricsAddress = address
	}},
	{"api_user", Acted, "USER ROLE [delegate]: lets a local user read, operate or administer through the API", (*Builder).readAccess},
	{"api_group", Acted, "GROUP ROLE: the same for the members of a group", (*Builder).readAccess},
	{"metrics_compatible", Acted, "adds the metrics of node_exporter's ipvs collector and of keepalived-exporter", func(b *Builder, s *syntax.Statement) {
		if len(s.Values()) > 0 {
			b.Errorf(s, "expected no value")
			return
		}
		drover(b).MetricsCompatible = true
	}},
	{"no_probes", Acted, "the director sends no SYN, ARP or NDP probes for its verdict, which then finds fewer mistakes", func(b *Builder, s *syntax.Statement) {
		if len(s.Values()) > 0 {
			b.Errorf(s, "expected no value")
			return
		}
		drover(b).NoProbes = true
	}},
	{"webhook", Acted, "KIND URL [SECRET]: generic, dingtalk, wecom or feishu", (*Builder).readWebhook},
	{"data_path", Acted, "auto, bpf or ip_vs; a data path that is running stays until the next boot", func(b *Builder, s *syntax.Statement) {
		switch kind := strings.Join(s.Values(), " "); kind {
		case "auto":
			drover(b).DataPath = ""
		case "bpf", "ip_vs":
			drover(b).DataPath = kind
		default:
			b.Errorf(s, "%q: expected auto, bpf or ip_vs", kind)
		}
	}},
	{"interface", Acted, "interfaces for the data path; without it Drover chooses them", func(b *Builder, s *syntax.Statement) {
		drover(b).Interfaces = append(drover(b).Interfaces, s.Values()...)
	}},
}

var webhookKinds = []string{"generic", "dingtalk", "wecom", "feishu"}

func (b *Builder) readWebhook(s *syntax.Statement) {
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
