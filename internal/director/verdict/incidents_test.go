package verdict

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/test/must"
)

// A sender is a director that tells people about incidents.
type sender struct {
	incidents
	started   time.Time
	receivers []string
	waiting   int
	deploying bool
	events    []status.Event
}

func newSender() *sender { return &sender{started: now.Add(-time.Hour), receivers: []string{"mail"}} }

func (d *sender) alerts() *status.Alerts {
	return &status.Alerts{Receivers: d.receivers, Waiting: d.waiting, Planned: d.deploying, Told: d.told(), Started: d.started}
}

// look shows the sender a changed site, at a second after now.
func (d *sender) look(second int, change func(site)) {
	s := newSite()
	s.At = now.Add(time.Duration(second) * time.Second)
	s.Started = d.started
	s.Clients = status.ClientsSeen
	s.Alerts = d.alerts()
	change(s)

	for _, e := range d.update(s.Snapshot, problemsOf(s.Snapshot), d.deploying) {
		e.Time = s.At
		d.events = append(d.events, e)
	}
}

// messages returns when each message was sent, its state, and its level and worst problem.
func (d *sender) messages() (all []string) {
	for _, e := range d.events {
		all = append(all, fmt.Sprint(e.Time.Sub(now).Seconds(), " ", e.State, " ", e.Incident.Level, " ", e.Problem.Code))
	}
	return all
}

// A period is a state of the site that lasts some seconds.
type period struct {
	seconds int
	change  func(site)
}

func (d *sender) live(periods ...period) {
	second := 0
	for _, p := range periods {
		for range p.seconds {
			d.look(second, p.change)
			second++
		}
	}
}

func healthy(site)   {}
func oneDown(s site) { s.down(0) }

func allDown(s site) {
	s.down(0)
	s.down(1)
}

func diskFull(s site) { s.fault(0, status.DiskFull, nil) }

func both(changes ...func(site)) func(site) {
	return func(s site) {
		for _, change := range changes {
			change(s)
		}
	}
}

// diagnosed returns a change by which the doctor finds a problem of the service, at one server or at all.
func diagnosed(code status.Code, address string) func(site) {
	values := status.Values{"service": "192.0.2.100:80", "vip": "192.0.2.100", "server": "its servers"}
	if address != "" {
		values["server"] = address
		values["address"] = address
	}

	return func(s site) { s.Diagnosis = append(s.Diagnosis, problem.Describe(code, lately, values)) }
}

func manyServicesDown(s site) {
	for i := range 200 {
		address := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 51, 100, byte(i)}), 80)
		s.VirtualServers = append(s.VirtualServers, status.VirtualStatus{
			Name: fmt.Sprint("service", i), Servers: []status.ServerStatus{{Address: address, Reason: "refused"}},
		})
	}
}

func TestIncidents(t *testing.T) {
	t.Parallel()

	rest := period{1000, healthy}
	drained := func(s site) { s.down(0).Override = disabled }
	agentStops := func(s site) { s.Machines[0].State = status.Silent }
	leaves := func(s site) { s.Machines[0].LeavingSince = now }
	unwritable := func(s site) { s.fault(0, status.Unwritable, status.Values{"path": "/tmp"}) }
	stalled := diagnosed(problem.ClientsStalled, "")

	for name, row := range map[string]struct {
		periods []period
		want    []string
	}{
		"a blip":   {[]period{{25, oneDown}, rest}, nil},
		"a notice": {[]period{{2000, drained}}, nil},
		"a warning": {
			[]period{{300, oneDown}, rest},
			[]string{"30 OPENED warning server_down", "359 RESOLVED warning server_down"},
		},
		"a critical one": {
			[]period{{300, allDown}, rest},
			[]string{"10 OPENED critical service_down", "359 RESOLVED critical service_down"},
		},
		"a critical one comes and goes": {
			[]period{{2, allDown}, {8, oneDown}, {2, allDown}, {8, oneDown}, {2, allDown}, {30, oneDown}},
			[]string{"20 OPENED critical service_down"},
		},
		"two critical blips, far apart": {
			[]period{{2, allDown}, {100, oneDown}, {2, allDown}, {30, oneDown}},
			[]string{"30 OPENED warning server_down"},
		},
		"it gets worse, better and worse": {
			[]period{{300, oneDown}, {100, allDown}, {30, oneDown}, {100, allDown}, rest},
			[]string{"30 OPENED warning server_down", "309 WORSE critical service_down", "589 RESOLVED critical service_down"},
		},
		"it gets worse again and again": {
			[]period{{100, allDown}, {100, oneDown}, {100, allDown}, {100, oneDown}, {100, allDown}},
			[]string{"10 OPENED critical service_down", "209 WORSE critical service_down"},
		},
		"blips add up": {
			[]period{{20, oneDown}, {40, healthy}, {20, oneDown}, {40, healthy}, {20, oneDown}, rest},
			[]string{"70 OPENED warning server_down", "199 RESOLVED warning server_down"},
		},
		"it returns, and must stay away for longer": {
			[]period{{40, oneDown}, {160, healthy}, {40, oneDown}, {160, healthy}, {40, oneDown}, rest},
			[]string{"30 OPENED warning server_down", "99 RESOLVED warning server_down", "229 OPENED warning server_down", "1339 RESOLVED warning server_down"},
		},
		"200 services": {
			[]period{{100, manyServicesDown}, rest},
			[]string{"10 OPENED critical service_down", "159 RESOLVED critical service_down"},
		},
		"the same clients fail in other words": {
			[]period{{200, stalled}, {200, diagnosed(problem.LargePacketsLost, "192.0.2.11")}, {200, stalled}, rest},
			[]string{"10 OPENED critical clients_stalled", "659 RESOLVED critical clients_stalled"},
		},
		"two causes at once": {
			[]period{{100, both(diskFull, func(s site) { s.Hooks.LRO = []string{"eth0"} })}},
			[]string{"30 OPENED warning lro_on", "30 OPENED warning disk_full"},
		},
		"two problems of one machine": {[]period{{100, both(oneDown, diskFull)}}, []string{"30 OPENED warning server_down"}},
		"an old incident hides no new one": {
			[]period{{200, diskFull}, {100, both(diskFull, oneDown)}, {100, diskFull}},
			[]string{"30 OPENED warning disk_full", "229 OPENED warning server_down", "359 RESOLVED warning server_down"},
		},
		"a second outage of the same kind": {
			[]period{{15, allDown}, {35, healthy}, {100, manyServicesDown}},
			[]string{"10 OPENED critical service_down", "59 OPENED critical service_down", "74 RESOLVED critical service_down"},
		},
		"a related problem outlasts the first": {
			[]period{{40, diskFull}, {20, both(diskFull, oneDown)}, {200, oneDown}, rest},
			[]string{"30 OPENED warning disk_full", "119 RESOLVED warning disk_full", "119 OPENED warning server_down", "319 RESOLVED warning server_down"},
		},
		"a related problem ends with the first": {
			[]period{{40, diskFull}, {100, both(diskFull, oneDown)}, {20, oneDown}, rest},
			[]string{"30 OPENED warning disk_full", "219 RESOLVED warning disk_full"},
		},
		"a silent agent resolves nothing": {
			[]period{{200, diskFull}, {200, agentStops}},
			[]string{"30 OPENED warning disk_full", "229 OPENED warning agent_silent"},
		},
		"a drained server reboots":                        {[]period{{600, both(drained, agentStops)}, rest}, nil},
		"it does not come back":                           {[]period{{1000, both(drained, agentStops)}}, []string{"900 OPENED warning agent_silent"}},
		"an agent asks for a drain, and its server stops": {[]period{{600, both(leaves, oneDown, diskFull)}, rest}, nil},
		"an agent asks for a drain, because it can't write": {
			[]period{{100, both(leaves, unwritable)}, rest},
			[]string{"30 OPENED warning unwritable", "159 RESOLVED warning unwritable"},
		},
		"another fails meanwhile": {
			[]period{{100, both(drained, func(s site) { s.down(1) })}},
			[]string{"10 OPENED critical service_down"},
		},
		"a director that stands back reboots": {[]period{{600, func(s site) {
			s.peer.State = status.Silent
			s.peer.Problems = []status.Problem{{Code: problem.StandsBack}}
		}}}, nil},
		"servers await their first checks": {[]period{{50, func(s site) { s.down(0).Reason = "" }}}, nil},
	} {
		d := newSender()
		d.live(row.periods...)
		if diff := cmp.Diff(row.want, d.messages()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestDeploySendsNothingUnlessClientsFail(t *testing.T) {
	t.Parallel()

	noClients := func(s site) { s.Clients = status.ClientsNone }
	for name, row := range map[string]struct {
		period
		want []string
	}{
		"a server restarts":      {period{800, oneDown}, nil},
		"it overruns":            {period{1000, oneDown}, []string{"900 OPENED warning server_down"}},
		"clients fail":           {period{100, allDown}, []string{"10 OPENED critical service_down"}},
		"some clients fail":      {period{100, diagnosed(problem.PacketsLost, "")}, []string{"30 OPENED warning packets_lost"}},
		"the site is not yet up": {period{800, both(allDown, noClients)}, nil},
		"it never comes up":      {period{1000, both(allDown, noClients)}, []string{"909 OPENED critical service_down"}},
	} {
		d := newSender()
		d.deploying = true
		d.live(row.period)
		if diff := cmp.Diff(row.want, d.messages()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestDeployLock(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "lock")
	missing := isLocked(path)

	file := must.Get(os.Create(path))
	defer file.Close()
	free := isLocked(path)

	must.NoError(t, unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB))
	if missing || free || !isLocked(path) {
		t.Errorf("locked: a missing file %v, a free one %v, a held one %v", missing, free, isLocked(path))
	}
}

func TestPairSendsOnce(t *testing.T) {
	t.Parallel()

	const opened, resolved = " OPENED critical service_down", " RESOLVED critical service_down"
	prompt, late := []string{"10" + opened, "159" + resolved}, []string{"18" + opened, "167" + resolved}
	for name, row := range map[string]struct {
		setUp         func(older *sender)
		contact       status.ContactState
		first, second []string
	}{
		"they agree":                {func(*sender) {}, status.Answers, prompt, nil},
		"they are cut off":          {func(*sender) {}, status.Asking, prompt, prompt},
		"the first can't deliver":   {func(d *sender) { d.waiting = 1 }, status.Answers, prompt, late},
		"they have other receivers": {func(d *sender) { d.receivers = []string{"robot"} }, status.Answers, prompt, prompt},
	} {
		older, younger := newSender(), newSender()
		younger.started = older.started.Add(time.Second)
		row.setUp(older)

		for second := range 300 {
			for _, pair := range [][2]*sender{{younger, older}, {older, younger}} {
				pair[0].look(second, func(s site) {
					s.peer.State = row.contact
					s.peer.Alerts = pair[1].alerts()
					if second < 100 {
						allDown(s)
					}
				})
			}
		}

		if diff := cmp.Diff([][]string{row.first, row.second}, [][]string{older.messages(), younger.messages()}); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestIncidentMessage(t *testing.T) {
	t.Parallel()

	d := newSender()
	d.live(period{20, manyServicesDown}, period{70, healthy})

	opened, resolved := d.events[0], d.events[1]
	got := []string{opened.Message, opened.Reason[strings.LastIndex(opened.Reason, ";"):], resolved.Message, resolved.Reason}
	want := []string{"Critical: service0 has no real server left", "; and 195 more", "Resolved: service0 has no real server left", "it lasted 19s"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	if in := opened.Incident; len(in.Problems) != mostListed || in.More != 180 || in.ID != resolved.Incident.ID {
		t.Errorf("the incident %s lists %d problems and has %d more; %s is resolved", in.ID, len(in.Problems), in.More, resolved.Incident.ID)
	}
}

func TestTakeoverIsNoted(t *testing.T) {
	t.Parallel()

	for name, row := range map[string]struct {
		silence  time.Duration
		priority uint8
		polled   bool
		want     int
	}{
		"the MASTER has died":           {3600 * time.Millisecond, 100, false, 1},
		"it has stopped":                {3600 * time.Millisecond, 0, false, 0},
		"this director preempts it":     {600 * time.Millisecond, 50, false, 0},
		"a problem reports its silence": {3600 * time.Millisecond, 100, true, 0},
	} {
		d := newSender()
		d.live(period{100, func(s site) {
			r := &s.VRRP[0]
			r.Since = now
			r.Advert = 1
			r.LastAdvert = &status.RivalStatus{Priority: row.priority, At: now.Add(-row.silence)}
			if !row.polled {
				s.Peers = nil
			}
		}})

		if len(d.events) != row.want {
			t.Errorf("%s: got %+v, want %d messages", name, d.events, row.want)
		}
	}
}
