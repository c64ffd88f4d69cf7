package config

import (
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

const httpClientKeywords = "ca_file server_name cert_file key_file token_file user password_file"

// singleKeywords lists Drover's own keywords that take effect only once, by the name of their block. keepalived's keywords
// are left out: it takes the last line without a warning, and files rely on that.
var singleKeywords = map[string]string{
	"drover":          "mass_failure_guard metrics",
	"machines":        "key_file agent_port director_port",
	"dns_zone":        "ttl rate_limit",
	"discover":        "max real_server",
	"connection_sync": "interface group port key_file",
	"virtual_server":  "weight_by_load quick_probe slow_start check_via",
	"real_server":     "slow_start check_via",

	"bgp":              "local_as router_id med graceful_restart withdraw_delay",
	"neighbor":         "remote_as port source_ip password_file hold_time multihop",
	"site of dns_zone": "disable_file",
	"name of dns_zone": "policy",
	"dns of discover":  "type interval",
	"url of discover":  "interval " + httpClientKeywords,
	"zookeeper":        "root interface application protocol group version user password_file",
	"kubernetes":       "server namespace service port_name " + httpClientKeywords,
	"consul":           "server service datacenter " + httpClientKeywords,
}

// givenIn returns the record for a block that begins. Several drover or machines blocks add up to one, and share a record.
func (b *builder) givenIn(kind *blockKind) syntax.Given {
	if kind.name != "drover" && kind.name != "machines" {
		return syntax.Given{}
	}
	if b.merged == nil {
		b.merged = map[string]syntax.Given{"drover": {}, "machines": {}}
	}
	return b.merged[kind.name]
}

// warnTwice warns if s overrides an earlier statement with one of Drover's own keywords.
func (b *builder) warnTwice(kind *blockKind, given syntax.Given, s *syntax.Statement) {
	single := kind.own
	for name := range strings.FieldsSeq(singleKeywords[kind.name]) {
		single = single || name == s.Keyword()
	}
	if !single {
		return
	}
	if reason := given.Add(s); reason != "" {
		b.Add(s.Advise(reason))
	}
}
