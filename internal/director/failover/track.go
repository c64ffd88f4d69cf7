package failover

import (
	"context"
	"log/slog"
	"net/netip"
	"reflect"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// The kinds of tracker. Messages show these words, and "track_" before a word makes its keyword.
const (
	kindInterface = "interface"
	kindScript    = "script"
	kindFile      = "file"
	kindProcess   = "process"
	kindBFD       = "bfd"
)

// A trackState is the state of a tracked interface, script, file, process or BFD session.
type trackState struct {
	healthy bool
	unknown bool      // it has no result yet
	number  int       // a file's value, which multiplies its weight, or the number of processes
	reason  string    // its state in words
	until   time.Time // when a pending change takes effect; zero if there is none
}

// trackers monitors interfaces, scripts, files, processes and BFD sessions, and sets the priorities and faults of the
// virtual routers that track them. A tracked object that can't be read keeps its last state.
type trackers struct {
	runner     *vrrp.Runner
	log        *slog.Logger
	reloaded   chan struct{}
	bfdChanges chan bfdChange

	mu        sync.Mutex // protects what follows, and keeps the calls of runner in order
	stop      func()     // ends the goroutines that follow started
	config    *config.Config
	tracks    map[string]*vrrpconf.Track // by instance
	vips      map[netip.Addr]bool
	host      hostLinks
	delays    delays
	hadSource map[netip.Addr]bool  // see awaitsSource
	links     map[string]vrrp.Link // of the interfaces in use, after their delays

	scripts                    map[string]*scriptState
	files, processes, sessions map[string]trackState
	unable, cutOff             map[string]bool // see SetUnable and SetCutOff

	sent     vrrp.Inputs       // the inputs last passed to runner
	failures map[string]string // the last error logged, by what could not be read
}

func newTrackers(runner *vrrp.Runner, log *slog.Logger) *trackers {
	return &trackers{
		runner:     runner,
		log:        log,
		reloaded:   make(chan struct{}, 1),
		bfdChanges: make(chan bfdChange, 1024),
		stop:       func() {},
		config:     &config.Config{},
		sessions:   map[string]trackState{},
		failures:   map[string]string{},
		hadSource:  map[netip.Addr]bool{},
	}
}

// set applies a configuration. It reads the states that are available without waiting, and calls apply, which must pass
// them to the VRRP runner together with the instances.
func (t *trackers) set(c *config.Config, vips map[netip.Addr]bool, apply func(vrrp.Inputs)) {
	t.mu.Lock()
	defer t.mu.Unlock()

	// End the goroutines of the old configuration. The signal on t.reloaded makes run start new goroutines.
	t.stop()

	t.config = c
	t.tracks = c.VRRP.Tracks()
	t.vips = vips
	t.read()

	t.sent = t.inputs()
	apply(t.sent)

	select {
	case t.reloaded <- struct{}{}:
	default:
	}
}

// read reads the states of a new configuration's trackers, apart from the states that take time.
func (t *trackers) read() {
	t.setLinks()
	t.setScripts()
	t.setFiles()
	t.setProcesses()
}

// update calls the function change with t.mu held. It then sends the interface states and tracker
// results that have changed to the vrrp.Runner, which runs the virtual routers.
func (t *trackers) update(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()

	change()

	current := t.inputs()
	changed := vrrp.Inputs{
		Links:   changedSince(t.sent.Links, current.Links),
		Tracked: changedSince(t.sent.Tracked, current.Tracked),
	}

	t.sent = current
	if len(changed.Links)+len(changed.Tracked) > 0 {
		t.runner.Update(changed)
	}
}

// inputs returns the states of all interfaces and the results of all trackers. The caller must hold t.mu.
func (t *trackers) inputs() vrrp.Inputs {
	in := vrrp.Inputs{Links: t.links, Tracked: make(map[string]vrrp.Tracked, len(t.tracks))}
	for i := range t.config.VRRP.Instances {
		instance := &t.config.VRRP.Instances[i]
		in.Tracked[instance.Name] = t.evaluate(instance)
	}
	return in
}

// changedSince returns the entries of current that before lacks, or has with another value.
func changedSince[V any](before, current map[string]V) map[string]V {
	changed := map[string]V{}
	for name, value := range current {
		if previous, ok := before[name]; !ok || !reflect.DeepEqual(previous, value) {
			changed[name] = value
		}
	}

	return changed
}

// pollInterval is how often tracked files and processes are checked, besides when the kernel reports a change.
const pollInterval = time.Second

// run follows everything that is tracked, until ctx ends. Each new configuration restarts the
// goroutines that depend on it.
func (t *trackers) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()

	running.Go(func() { t.followBFD(ctx) })

	for {
		select {
		case <-ctx.Done():
			return
		case <-t.reloaded:
			t.follow(ctx, &running)
		}
	}
}

// follow starts the goroutines that watch the current configuration's trackers.
func (t *trackers) follow(ctx context.Context, running *sync.WaitGroup) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.stop()
	ctx, t.stop = context.WithCancel(ctx)

	t.runScripts(ctx, running)
	running.Go(func() { t.followLinks(ctx) })
	running.Go(func() { t.followFiles(ctx) })
	running.Go(func() { t.followProcesses(ctx) })
}

// used returns the names of the objects of one kind, such as scripts, that any VRRP instance tracks. The given function
// picks that kind from an instance's track blocks. Only those objects are run or read.
func (t *trackers) used(list func(*vrrpconf.Track) []vrrpconf.Tracked) map[string]bool {
	names := map[string]bool{}
	for _, track := range t.tracks {
		for _, tracked := range list(track) {
			names[tracked.Name] = true
		}
	}

	return names
}

// readFailed reports whether reading a tracked object has failed, that is, whether err is not nil. It
// logs the error with the object's name (what), unless the previous read of that object had the
// same error.
func (t *trackers) readFailed(what string, err error) bool {
	if err == nil {
		delete(t.failures, what)
		return false
	}

	if t.failures[what] != err.Error() {
		t.failures[what] = err.Error()
		t.log.Warn("can't read "+what+": virtual routers go by the last known state", "error", err)
	}

	return true
}
