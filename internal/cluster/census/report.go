package census

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// slowSync is the time for an fsync from which a voter can lose elections.
	slowSync = 100 * time.Millisecond
	// overdue is the rest of a certificate's life at which its renewal has failed for days.
	overdue = 15 * 24 * time.Hour
)

// NotJoined returns the status of a machine that is in no cluster.
func NotJoined() status.Cluster {
	return status.Cluster{Members: []status.ClusterMember{}, Problems: []status.Problem{}}
}

type reporter struct {
	*Census
	now      time.Time
	problems []status.Problem
}

// Report returns the census as a status, with its problems.
func (c *Census) Report(now time.Time) status.Cluster {
	r := &reporter{Census: c, now: now, problems: []status.Problem{}}
	s := NotJoined()
	s.Joined = true
	s.Self = c.Self
	s.Quorum = c.Err == nil
	s.AsOf = c.Seen.At
	s.Paused = c.Roster.Paused
	s.Endpoints = c.Roster.Endpoints

	for _, m := range c.Roster.Machines {
		s.Members = append(s.Members, r.member(m))
	}

	r.etcd()
	if c.Err == nil && len(c.Roster.Endpoints) == 0 {
		r.voters()
	}

	for _, name := range slices.Sorted(maps.Keys(c.Faults)) {
		// A stale document is a moment's lag, or Repair cures it; the member that can't repair it reports that.
		if err := c.Faults[name]; c.Err == nil && !errors.Is(err, cluster.ErrStale) {
			r.add(problem.ClusterUnreadable, status.Values{"reason": "document " + name + ": " + err.Error()})
		}
	}

	if s.Paused {
		r.add(problem.ClusterPaused, nil)
	}

	r.self()
	slices.SortStableFunc(r.problems, problem.Compare)

	s.Level = status.OK
	s.Problems = r.problems
	if len(s.Problems) > 0 {
		s.Level = s.Problems[0].Level
	}

	return s
}

// self adds the faults that only this machine knows.
func (r *reporter) self() {
	switch m, _ := r.Roster.Find(r.Self); {
	case r.Elsewhere:
		r.problems = nil // they may follow from it, and their advice would mislead
		r.add(problem.ClusterMoved, status.Values{"machine": m.Name, "address": m.Address.Addr().String()})
	case r.Disk != nil && !errors.Is(r.Disk, fs.ErrNotExist) && r.vote(m) == status.VoteSilent:
		r.add(problem.ClusterDiskFails, status.Values{"machine": m.Name, "reason": r.Disk.Error()})
	}
}

func (r *reporter) add(code status.Code, values status.Values) {
	all := status.Values{"director": r.director()}
	maps.Copy(all, values)
	r.problems = append(r.problems, problem.Describe(code, time.Time{}, all))
}

// director returns the name of the director on which to follow advice: this machine, or else one that answers.
func (r *reporter) director() string {
	var name string
	best := -1
	for _, m := range r.Roster.Machines {
		rank := 0
		if m.ID == r.Self {
			rank = 2
		} else if r.health(m).Err == nil {
			rank = 1
		}

		if m.Has(cluster.Director) && rank > best {
			name = m.Name
			best = rank
		}
	}

	return name
}

func (r *reporter) health(m cluster.Machine) etcd.Health {
	for _, h := range r.Health {
		if h.Endpoint == m.EtcdAddress().String() {
			return h
		}
	}
	return etcd.Health{Err: errors.New("this voter is new, and has not been checked yet")}
}

func (r *reporter) member(m cluster.Machine) status.ClusterMember {
	p, present := r.Seen.Present[m.ID]
	row := status.ClusterMember{
		ID:          m.ID,
		Name:        m.Name,
		Address:     m.Address.String(),
		Present:     present,
		Vote:        r.vote(m),
		Version:     problem.OneLine(p.Version),
		Certificate: p.Certificate,
		Backup:      p.Backup,
		SyncSeconds: p.Sync.Seconds(),
	}

	for _, role := range m.Roles {
		row.Roles = append(row.Roles, string(role))
	}

	switch {
	case !present && r.Err == nil:
		r.add(problem.ClusterMemberAway, status.Values{"machine": m.Name})
	case row.Vote == status.VoteSilent:
		port := strconv.Itoa(int(m.EtcdAddress().Port()))
		r.add(problem.ClusterVoterSilent, status.Values{
			"machine": m.Name,
			"port":    port,
			"reason":  lastCause(r.health(m).Err),
		})
	}

	if !present || r.Err != nil {
		return row
	}

	for _, task := range slices.Sorted(maps.Keys(p.Failures)) {
		r.add(problem.ClusterMemberFails, status.Values{"machine": m.Name, "task": task, "reason": p.Failures[task]})
	}

	if p.Certificate.Sub(r.now) < overdue {
		r.add(problem.ClusterCertificate, status.Values{"machine": m.Name, "date": p.Certificate.Format(time.DateOnly)})
	}

	if m.Voter && p.Sync > slowSync {
		r.add(problem.ClusterSlowDisk, status.Values{
			"machine": m.Name,
			"time":    p.Sync.Round(time.Millisecond).String(),
		})
	}

	return row
}

// lastCause returns the innermost part of one of gRPC's errors, such as "connection refused".
func lastCause(err error) string {
	text := err.Error()
	if strings.Contains(text, "deadline exceeded") {
		return "timeout"
	}

	if i := strings.LastIndex(text, ": "); i >= 0 {
		text = text[i+2:]
	}

	return strings.Trim(text, `"\`)
}

func (r *reporter) vote(m cluster.Machine) status.Vote {
	seat, seated := r.Seat(m)
	switch h := r.health(m); {
	case !m.Voter:
		return ""
	case r.Err == nil && (!seated || seat.Learner):
		return status.VoteLearner
	case h.Err != nil:
		return status.VoteSilent
	case h.Leader:
		return status.VoteLeader
	}

	return status.VoteVoter
}

func (r *reporter) etcd() {
	outside := len(r.Roster.Endpoints) > 0
	answering := 0
	var alarm string
	for _, h := range r.Health {
		if h.Err == nil {
			answering++
		} else if outside && r.Err == nil {
			r.add(problem.ClusterEndpointSilent, status.Values{"endpoint": h.Endpoint, "reason": lastCause(h.Err)})
		}

		if h.HasLeader {
			alarm = cmp.Or(alarm, strings.Join(h.Alarms, ", "))
		}
	}

	switch {
	case r.Err == nil && alarm != "" && outside:
		r.add(problem.ClusterEtcdAlarm, status.Values{"reason": alarm})
	case r.Err == nil && alarm != "":
		r.add(problem.ClusterAlarm, status.Values{"reason": alarm})
	case r.Err == nil:
	case !errors.Is(r.Err, store.ErrUnavailable):
		r.add(problem.ClusterUnreadable, status.Values{"reason": r.Err.Error()})
	case outside:
		r.add(problem.ClusterEtcdAway, status.Values{
			"reason":    r.Err.Error(),
			"endpoints": strings.Join(r.Roster.Endpoints, ", "),
		})
	default:
		r.add(problem.ClusterNoQuorum, status.Values{
			"answering": strconv.Itoa(answering),
			"voters":    strconv.Itoa(len(r.Health)),
		})
	}
}

func (r *reporter) voters() {
	want := Pick(r.Roster, r.Seen.Present)
	if r.Next().Action != Nothing {
		have := slices.DeleteFunc(slices.Clone(r.Members), func(m etcd.Member) bool { return m.Learner })
		values := status.Values{"have": strconv.Itoa(len(have)), "want": strconv.Itoa(len(want))}
		r.add(problem.ClusterVotersChanging, values)
	}

	if len(r.Roster.Machines) == 2 && len(want) == 1 {
		r.add(problem.ClusterNeedsWitness, status.Values{"machine": want[0].Name})
	}
}
