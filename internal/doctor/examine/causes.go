package examine

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// An explanation says which findings are only effects of others. If key is not empty, cause and effect must have the
// same value under it.
type explanation struct{ causes, effects, key string }

var explanations = []explanation{
	{"interface_missing", "vrrp_fault no_master vrrp_no_adverts", "instance"},
	{"interface_missing", "daemon_stopped setup_failed", ""},
	{"vrrp_setting_differs router_id_taken", "two_masters other_addresses no_master vrrp_adverts_unsent", "instance"},
	{"vrrp_setting_differs vrrp_adverts_lost vrrp_adverts_unsent vrrp_filtered", "vip_duplicate", ""},
	{"vrrp_filtered", "vrrp_adverts_lost two_masters", ""},
	{"track_script_failing", "track_weight_too_small", "instance"},
	{"check_wrong", "service_down sorry_serves service_empty quorum_lost server_down check_fails no_server", "service"},
	{"check_wrong", "mass_failure", ""},
	{"server_vip_netmask server_behind_router", "server_down check_fails", "address"},
	{"nopreempt_ignored", "file_remark:nopreempt", ""},
	{"machine_off primary_off", "server_unreachable", "address"},
	{"server_answers_arp", "server_no_return_route", "vip"}, // the rest of a handshake bypasses the director
	{"tunnel_no_end", "tunnel_silent", "address"},           // a server limits its ICMP errors, so only some probes get one
	{"forwarding_off", "nat_gateway", ""},
	{"daemon_stopped", "vip_not_held", ""},
}

// causes returns the findings that no other explains, each once.
func causes(findings []status.Problem) []status.Problem {
	type effect struct{ code, key, value string }
	explained := map[effect]bool{}
	for _, p := range findings {
		for _, e := range explanations {
			if p.Director == "" && slices.Contains(strings.Fields(e.causes), string(p.Code)) {
				for code := range strings.FieldsSeq(e.effects) {
					explained[effect{code, e.key, p.Values[e.key]}] = true
				}
			}
		}
	}

	seen := map[[3]string]bool{}
	return slices.DeleteFunc(findings, func(p status.Problem) bool {
		id := [3]string{string(p.Code), p.What, p.Values["task"] + p.Values["kind"]}
		if p.Code == problem.ServerUnreachable { // the machine fails, however many services it has
			id[1] = p.Values["address"]
		}

		duplicate := seen[id]
		seen[id] = true

		return duplicate || explained[effect{code: string(p.Code) + ":" + p.Values["keyword"]}] ||
			slices.ContainsFunc(explanations, func(e explanation) bool {
				return explained[effect{string(p.Code), e.key, p.Values[e.key]}]
			})
	})
}
