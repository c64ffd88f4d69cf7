package config

import (
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// droverRootRows holds the top-level keywords that keepalived does not have.
var droverRootRows = keyword.Table[Builder]{
	parse.Row("drover", "Drover's own", func(b *Builder, s *syntax.Statement) {
		parse.MergedBlock(b, "drover", b.drover, s)
	}),
}

func drover(b *Builder) *Drover { return &b.Config.Drover }

// droverKeywords returns the keywords of the block drover { }, with a row for each part.
func droverKeywords(parts []*Part) keyword.Table[Builder] {
	table := slices.Clone(droverRows)
	for i, p := range parts {
		read := func(b *Builder, s *syntax.Statement) { b.parts[i].Read(s) }
		if p.ShowErrors {
			read = showErrors(read)
		}
		table = append(table, parse.Row(p.Keyword, p.Help, read))
	}

	return append(table, proxyRows...)
}

var droverRows = keyword.Table[Builder]{
	parse.Once("mass_failure_guard", "if this percentage of all real servers fails at once, the pools stay unchanged",
		func(b *Builder, s *syntax.Statement) {
			var withoutSign int // A number without % is a percentage too.
			b.weightOrPercent(s, 1, &withoutSign, &drover(b).MassFailureGuard)
			if withoutSign > 0 {
				drover(b).MassFailureGuard = min(withoutSign, 100)
			}
		}),
	parse.Once("metrics", "HOST:PORT with a loopback address, for Prometheus", func(b *Builder, s *syntax.Statement) {
		address := b.Text(s)
		host, _, err := net.SplitHostPort(address)
		ip, bad := netip.ParseAddr(host)
		isLoopback := host == "localhost" || bad == nil && ip.IsLoopback()
		if err != nil || !isLoopback {
			b.Errorf(s, "%q: expected HOST:PORT with a loopback address", address)
			return
		}

		drover(b).MetricsAddress = address
	}),
	parse.Row("api_user", "USER ROLE [delegate]: lets a local user use the API. ROLE is read, operate or "+
		"administer. With delegate, the user may act for others",
		(*Builder).readAccess),
	parse.Row("api_group", "GROUP ROLE: like api_user, for the members of a local group", (*Builder).readAccess),
	parse.Row("metrics_compatible", "adds the metrics of node_exporter's ipvs collector and of keepalived-exporter",
		turnsOn(func(d *Drover) *bool { return &d.MetricsCompatible })),
	parse.Row("no_probes",
		"the director sends no SYN, ARP or NDP probes for its verdict, which then finds fewer mistakes",
		turnsOn(func(d *Drover) *bool { return &d.NoProbes })),
	parse.Row("webhook", "KIND URL [SECRET]: sends alerts to this URL. KIND is generic, dingtalk, wecom or feishu", (*Builder).readWebhook),
	parse.Row("alerts", "incidents or events: what mail and all web hooks get. By default, chat robots get incidents, and "+
		"generic web hooks get events. Mail then gets both keepalived's mails and incidents",
		func(b *Builder, s *syntax.Statement) {
			kind := strings.Join(s.Values(), " ")
			if kind != AlertIncidents && kind != AlertEvents {
				b.Errorf(s, "%q: expected incidents or events", kind)
				return
			}
			drover(b).Alerts = kind
		}),
	parse.Row("data_path", "auto, bpf or ip_vs; a data path that is running stays until the next boot",
		func(b *Builder, s *syntax.Statement) {
			switch kind := strings.Join(s.Values(), " "); kind {
			case "auto":
				drover(b).DataPath = ""
			case "bpf", "ip_vs":
				drover(b).DataPath = kind
			default:
				b.Errorf(s, "%q: expected auto, bpf or ip_vs", kind)
			}
		}),
	parse.Row("interface", "interfaces for the data path; without it Drover chooses them",
		func(b *Builder, s *syntax.Statement) {
			drover(b).Interfaces = append(drover(b).Interfaces, s.Values()...)
		}),
	parse.Row("vlan_xdp", "use XDP also on network cards with VLANs. It applies when the director loads the data path",
		turnsOn(func(d *Drover) *bool { return &d.VLANXDP })),
}

// turnsOn returns the reader of a keyword that takes no value, and sets a field.
func turnsOn(field func(*Drover) *bool) func(*Builder, *syntax.Statement) {
	return func(b *Builder, s *syntax.Statement) {
		if len(s.Values()) > 0 {
			b.Errorf(s, "expected no value")
			return
		}
		*field(drover(b)) = true
	}
}

var webhookKinds = []string{"generic", "dingtalk", "wecom", "feishu"}

func (b *Builder) readWebhook(s *syntax.Statement) {
	values := s.Values()
	if len(values) < 2 || len(values) > 3 || !slices.Contains(webhookKinds, values[0]) {
		b.Errorf(s, "expected %s, and a URL", joined(webhookKinds))
		return
	}

	u, err := url.Parse(values[1])
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Host == "" {
		b.Errorf(s, "%q: expected a URL that begins with http:// or https://", MaskURL(values[1]))
		return
	}

	w := Webhook{At: s.At, Kind: values[0], URL: values[1]}
	if len(values) == 3 {
		w.Secret = values[2]
	}

	drover(b).Webhooks = append(drover(b).Webhooks, w)
}
