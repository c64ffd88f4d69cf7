package failover

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// Foresee returns the state in which each virtual router would start on this host. It changes
// nothing, except that with run it runs each tracked script, until ctx ends. The state of a BFD
// session comes from bfd, since only one program can have its port.
func Foresee(
	ctx context.Context, c *config.Config, run bool, bfd func(session string) *status.NeighbourStatus,
) []status.RouterForecast {
	if len(c.VRRP.Instances) == 0 {
		return nil
	}

	t := newTrackers(nil, slog.New(slog.DiscardHandler))
	t.config = c
	t.tracks = c.VRRP.Tracks()
	t.vips = map[netip.Addr]bool{}

	// Only FULLNAT needs the host's addresses, so the forecast goes on without them.
	own, _ := announce.OwnAddresses()
	instances, resources := routersOf(c, placeLocal(c, own))
	for i := range resources {
		for _, vip := range resources[i].Addresses {
			t.vips[vip.Prefix.Addr()] = true
		}
	}

	t.read()
	t.assumeStart(resources)

	for _, b := range c.BFD {
		t.sessions[b.Name] = trackState{unknown: true}
		if s := bfd(b.Name); s != nil {
			t.sessions[b.Name] = trackState{healthy: s.Reached, reason: "its session is " + s.State}
		}
	}

	if run {
		t.tryScripts(ctx)
	}

	inputs := t.inputs()
	all := make([]status.RouterForecast, len(instances))
	for i, faults := range vrrp.Faults(instances, inputs) {
		in := &c.VRRP.Instances[i]
		all[i] = t.forecast(in, faults, run)
		all[i].Priority = inputs.Tracked[in.Name].Priority
	}

	return all
}

// assumeStart treats as done what a director does when it starts: it adds the static addresses and
// the addresses of use_ipvlan, and writes each init_file. A script with init_fail will go by its results,
// like any other.
func (t *trackers) assumeStart(resources []announce.Resources) {
	static := staticOf(&t.config.VRRP)
	assumeCreated := func(*announce.VMAC) error { return nil }
	addIPVLANs(t.config.VRRP.Instances, resources, &static, assumeCreated, t.log)

	for _, a := range static.Addresses {
		if link := t.host.links[a.Device]; link != nil && t.host.addresses != nil {
			for _, index := range []int{anyInterface, link.Index} {
				t.host.addresses[index] = append(t.host.addresses[index], a.Prefix.Addr())
			}
		}
	}

	t.debounceLinks()

	for _, f := range t.config.VRRP.Files {
		if n, written := t.config.InitialNumber(f.Path); written {
			t.files[f.Name] = fileState(f.Path, n)
		}
	}

	for _, s := range t.scripts {
		s.unknown = true
	}
}

// A script that may fail a few times in a row gets more tries, because it may have met the running director's copy.
const (
	maxTries = 3
	tryPause = 350 * time.Millisecond // does not divide the usual intervals
)

// tryScripts runs all tracked scripts at once. A script that still runs when ctx ends has no result.
func (t *trackers) tryScripts(ctx context.Context) {
	var running sync.WaitGroup
	for _, s := range t.config.VRRP.Scripts {
		if state := t.scripts[s.Name]; state != nil {
			running.Go(func() { t.retryScript(ctx, &s, state) })
		}
	}

	running.Wait()
}

// retryScript runs a script until it succeeds or has used up its tries, and records the result in state.
func (t *trackers) retryScript(ctx context.Context, s *vrrpconf.TrackScript, state *scriptState) {
	for try := 1; ; try++ {
		healthy, why := tryScript(ctx, s, &t.config.Global)

		// A failure means nothing if the end of ctx has killed the script.
		if healthy || ctx.Err() == nil {
			state.unknown = false
			state.healthy = healthy
			state.why = why
		}

		if healthy || ctx.Err() != nil || try >= min(s.Fall, maxTries) {
			return
		}

		time.Sleep(tryPause)
	}
}

// untriedReasons says, for each kind of tracker, why a forecast may have no result for it.
var untriedReasons = map[string]string{
	kindScript:  "only --host runs scripts",
	kindProcess: "the processes can't be listed",
	kindBFD:     "no running director has this session",
}

// forecast finds the line that causes each of an instance's faults, and lists its trackers that have no result.
func (t *trackers) forecast(in *vrrpconf.Instance, faults []string, ran bool) (f status.RouterForecast) {
	for _, reason := range faults {
		f.Faults = append(f.Faults, status.LineNote{At: in.At, Keyword: "vrrp_instance", Text: reason})
	}

	for _, list := range listsOf(t.tracks[in.Name]) {
		for _, tracked := range list.tracked {
			// evaluate begins a tracker's fault with its kind and name.
			prefix := list.kind + " " + tracked.Name + ": "
			if i := slices.IndexFunc(faults, func(s string) bool { return strings.HasPrefix(s, prefix) }); i >= 0 {
				f.Faults[i].At = tracked.At
				f.Faults[i].Keyword = ""
			}

			if !t.stateOf(list.kind, tracked.Name).unknown {
				continue
			}

			text := tracked.Name + " was not tried: " + untriedReasons[list.kind]
			if ran && list.kind == kindScript {
				text = tracked.Name +
					" has not ended within the check's minute: it counts as passed, but a start may wait for it"
			}

			f.Untried = append(f.Untried, status.LineNote{
				At:      tracked.At,
				Keyword: "track_" + list.kind,
				Text:    text,
			})
		}
	}

	return f
}
