// Package traffic records the proxy's finished requests: in the access log, as metrics, and as
// statistics in bounded memory. Recording a request allocates nothing, and never waits for a disk.
package traffic

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// NoSite is the name under which requests for an unknown host are counted.
const NoSite = "(no site)"

const (
	slotLength     = 15 * time.Second
	slotCount      = 4 // so recent figures cover the last 45 to 60 s
	historyMinutes = 60
)

// A Meter keeps the statistics of one proxy. Any goroutine may call its methods, except that calls
// of Set must not overlap.
type Meter struct {
	started time.Time
	sites   atomic.Pointer[sites]
	lastID  uint32
	paths   *pathTable

	mu      sync.RWMutex // protects the map
	servers map[Server]*serverCounts
}

// sites is immutable.
type sites struct {
	list   []*site // in the file's order, and NoSite last
	byName map[string]*site
}

// A site holds the statistics of all site blocks that begin with one name.
type site struct {
	name string
	id   uint32

	mu sync.Mutex // protects activity
	*activity
}

// activity is allocated at a site's first request.
type activity struct {
	total   counts[uint64]
	seconds float64 // the sum of all latencies
	retries uint64
	cache   [len(cacheOutcomes)]uint64

	last    time.Duration // when the latest request ended; the rings below are current up to then
	slots   [slotCount]counts[uint32]
	history [historyMinutes]struct{ requests, errors uint32 }

	sinceError uint64 // responses since the last 5xx, masked or not
	errorPool  string // the pool of that request
}

var cacheOutcomes = [...]string{"hit", "miss", "revalidated", "bypass", "stale"}

// A Server is a server of a pool.
type Server struct {
	Pool    string
	Address string // IP:PORT or unix:PATH
}

type serverCounts struct {
	classes      [len(Classes)]atomic.Uint64
	microseconds atomic.Uint64
}

// NewMeter returns a Meter without sites, whose periods begin at started.
func NewMeter(started time.Time) *Meter {
	m := &Meter{started: started, paths: newPathTable(), servers: map[Server]*serverCounts{}}
	m.sites.Store(&sites{})
	m.Set(nil)
	return m
}

// Set replaces the sites. A site that keeps its first name keeps its statistics.
func (m *Meter) Set(configured []model.Site) {
	old := m.sites.Load()
	next := &sites{byName: make(map[string]*site, len(configured)+1)}
	add := func(name string) {
		if next.byName[name] != nil {
			return
		}

		s := old.byName[name]
		if s == nil {
			m.lastID++
			s = &site{name: name, id: m.lastID}
		}

		next.byName[name] = s
		next.list = append(next.list, s)
	}

	for i := range configured {
		add(siteName(&configured[i]))
	}

	add(NoSite)
	m.sites.Store(next)
}

func siteName(s *model.Site) string {
	if s == nil || len(s.Hosts) == 0 {
		return NoSite
	}
	return s.Hosts[0]
}

// Observe counts a finished request.
func (m *Meter) Observe(r *forward.Record) {
	sample := sampleOf(r, m.started)
	if r.ServerName != "" {
		c := m.server(Server{r.Pool, r.ServerName})
		c.classes[sample.class].Add(1)
		c.microseconds.Add(uint64(sample.latency.Microseconds()))
	}

	s := m.sites.Load().byName[siteName(r.Site)]
	if s == nil { // a reload has removed it meanwhile
		return
	}

	s.add(&sample, r)
	if r.Path != "" {
		m.paths.add(s.id, r.Path, &sample)
	}
}

func (s *site) add(sample *sample, r *forward.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.activity == nil {
		s.activity = new(activity)
	}

	s.advance(sample.at)
	s.total.add(sample)
	s.slots[s.last/slotLength%slotCount].add(sample)
	s.seconds += sample.latency.Seconds()
	s.retries += uint64(r.Retries)

	for i, outcome := range cacheOutcomes {
		if r.Cache == outcome {
			s.cache[i]++
		}
	}

	minute := &s.history[s.last/time.Minute%historyMinutes]
	minute.requests++

	switch {
	case sample.class == class5xx:
		minute.errors++
		s.sinceError = 0
		s.errorPool = r.Pool
	case sample.masked:
		s.sinceError = 0
		s.errorPool = r.MaskedPool
	case sample.class != classLeft:
		s.sinceError++
	}
}

// advance clears the periods that have begun since the last call.
func (a *activity) advance(now time.Duration) {
	if now > a.last {
		expire(a.slots[:], int(a.last/slotLength), int(now/slotLength))
		expire(a.history[:], int(a.last/time.Minute), int(now/time.Minute))
		a.last = now
	}
}

func expire[T any](ring []T, last, now int) {
	for period := max(last, now-len(ring)) + 1; period <= now; period++ {
		clear(ring[period%len(ring):][:1])
	}
}

func (m *Meter) server(key Server) *serverCounts {
	m.mu.RLock()
	c := m.servers[key]
	m.mu.RUnlock()

	if c != nil {
		return c
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if m.servers[key] == nil {
		m.servers[key] = new(serverCounts)
	}

	return m.servers[key]
}

// KeepServers forgets the counters of all other servers.
func (m *Meter) KeepServers(current map[Server]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for key := range m.servers {
		if !current[key] {
			delete(m.servers, key)
		}
	}
}
