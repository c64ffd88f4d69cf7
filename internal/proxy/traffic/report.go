package traffic

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

const listedSites = 100

// A Report has the statistics of one site, or of all. Its JSON is a stable interface.
type Report struct {
	Site     string              `json:"site,omitempty"`
	Since    time.Time           `json:"since"`    // when this process began to count
	Requests uint64              `json:"requests"` // since then
	Recent   status.RequestRates `json:"last_minute"`
	History  []Minute            `json:"history"` // up to an hour, oldest first; the last minute is incomplete
	Busiest  []PathTraffic       `json:"busiest_paths"`
	Slowest  []PathTraffic       `json:"slowest_paths"`
	Sites    []status.SiteRates  `json:"sites"`                // up to 100: the failing ones, then the busiest
	More     int                 `json:"more_sites,omitempty"` // how many others there are
}

// A Minute counts the requests that ended in one minute.
type Minute struct {
	Start    time.Time `json:"start"`
	Requests uint64    `json:"requests"`
	Errors   uint64    `json:"errors"` // responses with a status of 5xx
}

// A Query selects the sites of a Report.
type Query struct {
	Site   string `json:"site,omitempty"`   // only the site with this first name
	Filter string `json:"filter,omitempty"` // list only the sites whose name contains this; the sums stay whole
}

// recent returns the sum of the last minute, and whether the site fails. The caller holds s.mu.
func (s *site) recent(now time.Duration) (sum counts[uint64], failing bool) {
	if s.activity == nil {
		return sum, false
	}

	s.advance(now)
	for i := range s.slots {
		merge(&sum, &s.slots[i])
	}

	return sum, s.mostlyFails(&sum, sum.classes[class5xx])
}

func ratesOf(c *counts[uint64], now time.Duration) status.RequestRates {
	seconds := max(min(now, (slotCount-1)*slotLength+now%slotLength), time.Second).Seconds()
	return status.RequestRates{
		Requests:      c.requests(),
		PerSecond:     float64(c.requests()) / seconds,
		BytesIn:       float64(c.in) / seconds,
		BytesOut:      float64(c.out) / seconds,
		Informational: c.classes[0],
		Successful:    c.classes[1],
		Redirected:    c.classes[2],
		ClientErrors:  c.classes[3],
		ServerErrors:  c.classes[class5xx],
		Left:          c.classes[classLeft],
		P50:           c.quantile(0.5),
		P90:           c.quantile(0.9),
		P99:           c.quantile(0.99),
	}
}

// Recent returns the last minute's rates of all sites together, and the sites that fail.
func (m *Meter) Recent(at time.Time) (rates status.RequestRates, failures []Failure) {
	now := at.Sub(m.started)
	var all counts[uint64]
	for _, s := range m.sites.Load().list {
		s.mu.Lock()
		if s.activity != nil {
			sum, _ := s.recent(now)
			merge(&all, &sum)

			if failure, found := s.failure(&sum); found {
				failures = append(failures, failure)
			}
		}
		s.mu.Unlock()
	}

	return ratesOf(&all, now), failures
}

// Sites returns the rates of at most limit sites, the failing ones and then the busiest, and how many it has left out.
func (m *Meter) Sites(at time.Time, q Query, limit int) (list []status.SiteRates, more int) {
	now := at.Sub(m.started)
	filter := route.ASCIIHost(q.Filter)
	list = []status.SiteRates{}
	for _, s := range m.selected(q) {
		if !strings.Contains(s.name, filter) {
			continue
		}

		s.mu.Lock()
		sum, failing := s.recent(now)
		s.mu.Unlock()

		if s.name != NoSite || sum.requests() > 0 {
			list = append(list, status.SiteRates{Name: s.name, Failing: failing, RequestRates: ratesOf(&sum, now)})
		}
	}

	slices.SortStableFunc(list, func(a, b status.SiteRates) int {
		if a.Failing && !b.Failing {
			return -1
		} else if b.Failing && !a.Failing {
			return 1
		}
		return cmp.Compare(b.Requests, a.Requests)
	})

	return list[:min(len(list), limit)], max(len(list)-limit, 0)
}

func (m *Meter) selected(q Query) []*site {
	all := m.sites.Load()
	if q.Site == "" {
		return all.list
	} else if s := all.byName[strings.ToLower(q.Site)]; s != nil {
		return []*site{s}
	}

	return nil
}

// Report returns the statistics that q selects, or nil if there is no such site.
func (m *Meter) Report(at time.Time, q Query) *Report {
	selected := m.selected(q)
	now := at.Sub(m.started)

	if selected == nil {
		return nil
	}

	first := max(int(now/time.Minute)-historyMinutes+1, 0)
	r := &Report{Site: q.Site, Since: m.started, History: make([]Minute, int(now/time.Minute)-first+1)}
	for i := range r.History {
		r.History[i].Start = m.started.Add(time.Duration(first+i) * time.Minute)
	}

	var all counts[uint64]
	names := map[uint32]string{}
	for _, s := range selected {
		s.mu.Lock()
		if s.activity != nil {
			sum, _ := s.recent(now)
			merge(&all, &sum)
			names[s.id] = s.name
			r.Requests += s.total.requests()

			for i := range r.History {
				minute := s.history[(first+i)%historyMinutes]
				r.History[i].Requests += uint64(minute.requests)
				r.History[i].Errors += uint64(minute.errors)
			}
		}
		s.mu.Unlock()
	}

	r.Recent = ratesOf(&all, now)
	r.Busiest, r.Slowest = m.paths.top(now, names)
	r.Sites, r.More = m.Sites(at, q, listedSites)

	return r
}
