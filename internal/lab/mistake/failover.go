package mistake

import "github.com/drover-lvs/drover/internal/lab"

const (
	globals  = "global_defs {\n"
	instance = "vrrp_instance VI_4 {\n"

	otherCluster = `vrrp_instance OTHER {
    interface eth1
    virtual_router_id 51
    version 3
    advert_int 0.5
    priority 200
    virtual_ipaddress {
        192.0.2.200
    }
}
`
	failingScript = `vrrp_script application {
    script "/bin/false"
    interval 1
    weight -20
}
`
)

func failover() []Mistake {
	first, second := lab.Directors[0], lab.Directors[1]

	// Of two masters, the router may have learned the one that steps down.
	relearn := on(lab.Gate, shell{mend: []string{forgetVIP}})
	return []Mistake{{
		Name:    "vrrp-blocked",
		Lab:     Pair,
		Symptom: "both directors are MASTER",
		Cause: "The directors' firewalls drop VRRP, which is IP protocol 112. Neither receives the other's adverts, so both " +
			"take the VIP.",
		Try:   []string{"status"},
		steps: []step{relearn, {lab.Directors, nftables("firewall", "in", "type filter hook input priority 0", "ip protocol 112 drop")}},
	}, {
		Name:    "router-id-differs",
		Lab:     Pair,
		Symptom: "both directors are MASTER",
		Cause:   "director2 has another virtual_router_id. Each director ignores the other's adverts, so both take the VIP.",
		Try:     []string{"status"},
		steps:   []step{relearn, on(second, edit{{"virtual_router_id 51", "virtual_router_id 52"}})},
	}, {
		Name:    "router-id-taken",
		Lab:     Pair,
		Symptom: "no director has the VIP",
		Cause: "Another cluster on the network uses the same virtual_router_id, with a higher priority. Both directors " +
			"take it for their MASTER.",
		Try:   []string{"status", "curl"},
		steps: []step{on(lab.Gate, neighbour(otherCluster))},
	}, {
		Name:    "wrong-interface",
		Lab:     Pair,
		Symptom: "no director has the VIP",
		Cause: "The file names an interface of the tutorial's machine. The directors have no such interface, so VRRP " +
			"can't run.",
		Try:   []string{"status", "curl"},
		steps: []step{{lab.Directors, edit{{instance + "    interface eth0\n", instance + "    interface ens33\n"}}}},
	}, {
		Name:    "track-weight",
		Lab:     Pair,
		Symptom: "a tracked script fails, and the VIP stays",
		Cause:   "The script fails on director1, which lowers its priority from 150 to 130. That is still above director2's 100.",
		Try:     []string{"exec director1 -- drover vrrp VI_4"},
		steps: []step{on(first, edit{
			after(globals, "    script_user root\n    enable_script_security\n"),
			before(instance, failingScript),
			after(instance, "    track_script {\n        application\n    }\n"),
		})},
	}, {
		Name:    "nopreempt-master",
		Lab:     Pair,
		Symptom: "the VIP moves back, despite nopreempt",
		Cause: "director1 has nopreempt and state MASTER. nopreempt works only with state BACKUP, so director1 takes the VIP " +
			"back when it returns.",
		Try:   []string{"stop director1", "start director1", "status"},
		steps: []step{on(first, edit{after(instance, "    state MASTER\n    nopreempt\n")})},
	}, {
		Name:    "vrrp-strict",
		Lab:     Pair,
		Symptom: "the VIP answers no ping",
		Cause: "The file has vrrp_strict, left from the sample. The MASTER then accepts no packets for the VIP itself. " +
			"The virtual services still work.",
		Try:   []string{"exec client -- ping -c 3 192.0.2.100", "curl"},
		steps: []step{{lab.Directors, edit{after(globals, "    vrrp_strict\n")}}},
	}}
}
