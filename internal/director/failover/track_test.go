package failover

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// TestWeigh: with weight 0, an unhealthy tracker is a fault. A positive weight applies while it is
// healthy, a negative one while it is not.
func TestWeigh(t *testing.T) {
	t.Parallel()

	healthy, ill := trackState{healthy: true}, trackState{}
	for _, c := range []struct {
		kind    string
		weight  int
		reverse bool
		trackState
		change int
		failed bool
	}{
		{"script", 0, false, healthy, 0, false},
		{"script", 0, false, ill, 0, true},
		{"script", 0, true, healthy, 0, true},
		{"script", 20, false, healthy, 20, false},
		{"script", 20, false, ill, 0, false},
		{"script", -20, false, healthy, 0, false},
		{"script", -20, false, ill, -20, false},
		{"interface", 20, true, healthy, -20, false},
		{"interface", 20, true, ill, 0, false},
		{"process", -20, true, healthy, 0, false},
		{"process", -20, true, ill, 20, false},
		{"file", 0, false, trackState{number: 1}, 0, true},
		{"file", 2, false, trackState{number: 7}, 14, false},
		{"file", 2, true, trackState{number: 7}, -14, false},
		{"file", -253, false, trackState{number: 1}, -253, false},
		{"file", -254, false, trackState{number: 1}, 0, true},
		{"file", 1, true, trackState{number: 300}, 0, true},
		{"file", 1, false, trackState{number: 300}, 253, false},
	} {
		change, failed := weigh(c.kind, &vrrpconf.Tracked{Weight: c.weight, Reverse: c.reverse}, c.trackState)
		if change != c.change || failed != c.failed {
			t.Errorf("%+v: %d, %v", c, change, failed)
		}
	}
}

// TestScript: a script's first result counts at once. After that, its health changes after rise or
// fall equal results in a row.
func TestScript(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name          string
		state         scriptState
		results, want string
	}{
		{"healthy", scriptState{healthy: true}, "---+--+++-+-----++++", "++-----++++++----+++"},
		{"fails at first", scriptState{unknown: true}, "-++", "--+"},
		{"succeeds at first", scriptState{unknown: true}, "+---", "+++-"},
		{"init_fail", scriptState{}, "++", "-+"},
	} {
		got := ""
		for _, result := range c.results {
			c.state.record(result == '+', "exit status 1", 2, 3)
			got += either(c.state.healthy, "+", "-")
		}

		if got != c.want {
			t.Errorf("%s, with rise 2 and fall 3: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestInitFail: init_fail makes a script count as failed at the start, but not when a reload adds it.
func TestInitFail(t *testing.T) {
	t.Parallel()

	file := "vrrp_script s {\nscript /bin/true\ninit_fail\n}\n" + instanceWith("track_script {\ns\n}")
	tracking(t, file).await(t, 100, "script s: it has not run yet")

	tracking(t, instanceWith("")).set(load(t, file), nil, func(in vrrp.Inputs) {
		if diff := cmp.Diff(vrrp.Tracked{Priority: 100, Waiting: true}, in.Tracked["VI_1"]); diff != "" {
			t.Errorf("after a reload (-want +got):\n%s", diff)
		}
	})
}

func TestMatches(t *testing.T) {
	t.Parallel()

	titled := process{name: "nginx", args: []string{"nginx: master process /usr/sbin/nginx"}}
	plain := process{name: "nginx", args: []string{"/usr/sbin/nginx", "-g", "daemon off"}}
	for _, c := range []struct {
		lines   string
		running process
		want    bool
	}{
		{"process nginx", titled, true},
		{"process ngin", titled, false},
		{"process nginx", process{name: "sleep", args: []string{"nginx"}}, false},
		{"process /usr/sbin/nginx", plain, true},
		{"process nginx\nfull_command", plain, false},
		{"process /usr/sbin/nginx\nfull_command", plain, true},
		{"process /usr/sbin/nginx\nparam_match", plain, false},
		{"process /usr/sbin/nginx -g", plain, false},
		{`process nginx -g "daemon off"`, plain, true},
		{"process /usr/sbin/nginx -g\nparam_match partial", plain, true},
		{"process /usr/sbin/nginx -g dae\nparam_match partial", plain, false},
		{"param_match initial\nprocess /usr/sbin/nginx -g dae", plain, true},
		{"process /usr/sbin/nginx -x dae\nparam_match initial", plain, false},
		{"process kthreadd\nfull_command", process{name: "kthreadd"}, false},
	} {
		p := load(t, "vrrp_track_process p {\n"+c.lines+"\n}").VRRP.Processes[0]
		if got := matches(&p, c.running); got != c.want {
			t.Errorf("%q matches %v: %v, want %v", c.lines, c.running, got, c.want)
		}
	}
}

// TestEvaluate: what a file's trackers make of VI_1, whose priority is 100, while eth1 is down and
// the script s has failed.
func TestEvaluate(t *testing.T) {
	t.Parallel()

	const (
		scripts = "vrrp_script r {\nscript /bin/false\nweight 5 reverse\n}\n" +
			"vrrp_script s {\nscript /bin/false\n}\nvrrp_script new {\nscript /bin/false\n}\nbfd_instance b {\nneighbor_ip 192.0.2.9\n}\n"
		group   = "vrrp_sync_group G {\ngroup {\nVI_1\n}\n"
		statics = "track_group T {\ngroup {\nVI_1\n}\n}\ntrack_group U {\ngroup {\nVI_2\n}\n}\n"
	)

	down := vrrp.Tracked{Priority: 100, Faults: []string{"interface eth1: is down"}}
	fine := vrrp.Tracked{Priority: 100}
	for _, c := range []struct {
		name, instance, after string
		want                  vrrp.Tracked
	}{
		{"weights add up", "track_interface {\neth1 weight -30\neth2 weight 5\n}\ntrack_script {\ns weight -10\n}", "", vrrp.Tracked{Priority: 65}},
		{"a weight keeps the definition's reverse", "track_script {\nr weight -10\n}", "", vrrp.Tracked{Priority: 110}},
		{"noreverse", "track_script {\nr weight -10 noreverse\n}", "", vrrp.Tracked{Priority: 90}},
		{"at least 1", "track_interface {\neth1 weight -200\n}", "", vrrp.Tracked{Priority: 1}},
		{"a VIP's interface", "virtual_ipaddress {\n198.51.100.9 dev eth1\n}", "", down},
		{"a VIP overrides a weight", "virtual_ipaddress_excluded {\n198.51.100.9 dev eth1\n}\ntrack_interface {\neth1 weight -30\n}", "", down},
		{"no_track", "virtual_ipaddress {\n198.51.100.9 dev eth1 no_track\n}\nvirtual_routes {\n203.0.113.0/24 dev eth1 no_track\n}", "", fine},
		{"a route's interface", "virtual_routes {\n203.0.113.0/24 dev eth1\n}", "", down},
		{"a rule's interface", "virtual_rules {\niif eth1 table 7 priority 7\n}", "", down},
		{"its own VMAC", "use_vmac v1\nvirtual_routes {\n203.0.113.0/24 dev v1\n}", "", fine},
		{"dont_track_primary", "interface eth1\ndont_track_primary\nvirtual_ipaddress {\n198.51.100.9 dev eth1\n}", "", fine},
		{"a new script", "track_script {\nnew\n}", "", vrrp.Tracked{Priority: 100, Waiting: true}},
		{"a new script with a weight", "track_script {\nnew weight -10\n}", "", fine},
		{"a group ignores a weighted script", "track_script {\ns weight -10\n}", group + "}", fine},
		{"a group keeps an interface's weight", "track_interface {\neth1 weight -10\neth2 weight 25 reverse\n}", group + "}", vrrp.Tracked{Priority: 65}},
		{"a static address", "", statics + "static_ipaddress {\n198.51.100.9 dev eth1 track_group T\n}", down},
		{"a static address on the default interface", "", statics + "global_defs {\ndefault_interface eth1\n}\nstatic_ipaddress {\n198.51.100.9 track_group T\n}", down},
		{"a static route", "", statics + "static_routes {\n203.0.113.0/24 dev eth1 track_group T\n}", down},
		{"a static rule", "", statics + "static_rules {\niif eth1 table 7 priority 7 track_group T\n}", down},
		{"a static rule's oif", "", statics + "static_rules {\noif eth1 table 7 priority 7 track_group T\n}", fine},
		{"a static route with no_track", "", statics + "static_routes {\n203.0.113.0/24 dev eth1 track_group T no_track\n}", fine},
		{"another track_group, and none", "", statics + "static_ipaddress {\n198.51.100.9 dev eth1 track_group U\n198.51.100.8 dev eth1\n}", fine},
		{"the group's weight counts alone", "track_script {\ns weight -10\n}", group + "sync_group_tracking_weight\ntrack_script {\ns weight -20\n}\n}", vrrp.Tracked{Priority: 80}},
		{"an owner ignores weights", "priority 255\ntrack_interface {\neth1 weight -10\n}", "", vrrp.Tracked{Priority: 255}},
		{"BFD", "track_bfd {\nb\n}", "", vrrp.Tracked{Priority: 100, Faults: []string{"bfd b: its session has not come up yet"}}},
	} {
		conf := load(t, scripts+instanceWith(c.instance)+c.after)
		track := &trackers{
			tracks:  conf.VRRP.Tracks(),
			links:   map[string]vrrp.Link{"eth1": {Reason: "is down"}, "eth2": {Up: true}},
			scripts: map[string]*scriptState{"s": {}, "r": {}, "new": {unknown: true}},
		}

		if diff := cmp.Diff(c.want, track.evaluate(&conf.VRRP.Instances[0])); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

// TestFailingScripts: a script without a weight causes a FAULT instead, and a reversed one is meant to fail.
func TestFailingScripts(t *testing.T) {
	t.Parallel()

	text := ""
	states := map[string]*scriptState{"light": {why: "exit status 1"}, "good": {healthy: true}, "new": {unknown: true}, "vital": {}, "reversed": {}}
	for name := range states {
		text += "vrrp_script " + name + " {\nscript /bin/false\n}\n"
	}

	conf := load(t, text+instanceWith("track_script {\nlight weight -20\ngood weight -20\nnew weight -20\nvital\nreversed weight 5 reverse\n}"))
	got := (&trackers{tracks: conf.VRRP.Tracks(), scripts: states}).failingScripts("VI_1")
	if diff := cmp.Diff([]status.FailingScript{{Name: "light", Weight: -20, Reason: "exit status 1"}}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
