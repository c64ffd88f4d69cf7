package traffic

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	pathSets, pathWays = 1024, 8
	longestPath        = 96 // bytes; longer paths with the same beginning count as one
	pathPeriod         = 5 * time.Minute
	topPaths           = 10
)

// A pathTable finds the busiest and the slowest paths of all sites in fixed memory. A path hashes
// to one set. A path that finds its set full takes its weight off the weakest entry, and replaces
// that entry once nothing is left, as in the frequent-items algorithm of Misra and Gries. So a scan
// of random paths can't push out the busy ones. A slow request weighs more, which keeps rare slow
// paths.
type pathTable struct {
	seed maphash.Seed
	sets [pathSets]pathSet
}

type pathSet struct {
	mu      sync.Mutex // protects what follows
	period  int
	hashes  [pathWays]uint64
	scores  [pathWays]uint64
	entries [pathWays]pathEntry
}

type pathEntry struct {
	site    uint32
	length  uint8
	text    [longestPath]byte
	periods [2]pathCounts // the current one, and the one before
}

type pathCounts struct {
	requests, errors uint32
	sum, longest     time.Duration
}

func newPathTable() *pathTable { return &pathTable{seed: maphash.MakeSeed()} }

func (t *pathTable) add(site uint32, path string, s *sample) {
	path = path[:min(len(path), longestPath)]
	hash := maphash.String(t.seed, path) + uint64(site)
	weight := 1 + uint64(min(s.latency, 10*time.Second)/(10*time.Millisecond))
	set := &t.sets[hash%pathSets]

	set.mu.Lock()
	defer set.mu.Unlock()

	set.advance(s.at)

	i := slices.Index(set.hashes[:], hash)
	if i < 0 {
		i = slices.Index(set.scores[:], slices.Min(set.scores[:]))
		if set.scores[i] > weight {
			set.scores[i] -= weight
			return
		}

		set.hashes[i] = hash
		set.scores[i] = 0
		set.entries[i] = pathEntry{site: site, length: uint8(len(path))}
		copy(set.entries[i].text[:], path)
	}

	set.scores[i] += weight
	c := &set.entries[i].periods[0]
	c.requests++
	c.sum += s.latency
	c.longest = max(c.longest, s.latency)

	if s.class == class5xx {
		c.errors++
	}
}

func (set *pathSet) advance(now time.Duration) {
	period := int(now / pathPeriod)
	for range min(period-set.period, 2) {
		for i := range set.entries {
			e := &set.entries[i]
			e.periods = [2]pathCounts{1: e.periods[0]}
			set.scores[i] /= 2
			if e.periods[1].requests == 0 {
				set.scores[i] = 0
			}
		}
	}

	set.period = max(set.period, period)
}

// A PathTraffic counts the requests for one path in the last 5 to 10 minutes. Among very many
// paths, the counts may be too low.
type PathTraffic struct {
	Site     string  `json:"site"`
	Path     string  `json:"path"` // without the query; unprintable bytes are percent-encoded
	Requests uint64  `json:"requests"`
	Errors   uint64  `json:"errors"` // responses with a status of 5xx
	Mean     float64 `json:"mean_seconds"`
	Longest  float64 `json:"longest_seconds"`
}

// top returns the busiest and the slowest paths of the sites, whose names are given by ID.
func (t *pathTable) top(now time.Duration, names map[uint32]string) (busiest, slowest []PathTraffic) {
	all := []PathTraffic{}
	for i := range t.sets {
		set := &t.sets[i]

		set.mu.Lock()
		set.advance(now)

		for j := range set.entries {
			e := &set.entries[j]
			a, b := &e.periods[0], &e.periods[1]
			if n := uint64(a.requests) + uint64(b.requests); n > 0 && names[e.site] != "" {
				all = append(all, PathTraffic{
					Site:     names[e.site],
					Path:     string(e.text[:e.length]),
					Requests: n,
					Errors:   uint64(a.errors) + uint64(b.errors),
					Mean:     (a.sum + b.sum).Seconds() / float64(n),
					Longest:  max(a.longest, b.longest).Seconds(),
				})
			}
		}
		set.mu.Unlock()
	}

	best := func(by func(*PathTraffic) float64) []PathTraffic {
		slices.SortFunc(all, func(a, b PathTraffic) int {
			return cmp.Or(cmp.Compare(by(&b), by(&a)), cmp.Compare(a.Path, b.Path), cmp.Compare(a.Site, b.Site))
		})

		list := slices.Clone(all[:min(len(all), topPaths)])
		for i := range list {
			list[i].Path = printable(list[i].Path)
		}

		return list
	}

	return best(func(p *PathTraffic) float64 { return float64(p.Requests) }), best(func(p *PathTraffic) float64 {
		return p.Mean
	})
}

// printable makes a client's path safe for a terminal, and marks one that may have been cut.
func printable(path string) string {
	var b strings.Builder
	for rest := path; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == utf8.RuneError || r == ' ' || !unicode.IsPrint(r) {
			size = 1
			fmt.Fprintf(&b, "%%%02X", rest[0])
		} else {
			b.WriteRune(r)
		}

		rest = rest[size:]
	}

	if len(path) == longestPath {
		b.WriteString("...")
	}

	return b.String()
}
