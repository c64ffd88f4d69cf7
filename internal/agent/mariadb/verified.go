package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// verified is the note with the results of comparisons. The director's role checks read Differing's ID and Confirmed.
type verified struct {
	At        time.Time             `json:"at,omitzero"`         // when the last comparison of all data ended
	Failures  int                   `json:"failures,omitempty"`  // how many of those in a row were incomplete
	Failure   string                `json:"failure,omitempty"`   // why
	Differing map[string]difference `json:"differing,omitempty"` // by server
	Memory    string                `json:"memory,omitempty"`    // a MEMORY table that was not compared after a restart
}

// A difference stays until the server is cloned, or a comparison of all data finds it equal.
type difference struct {
	ID        uint32            `json:"id"`
	From      string            `json:"from"`      // the primary at that time
	Confirmed bool              `json:"confirmed"` // another replica was equal to the primary, so this one is wrong
	Findings  []compare.Finding `json:"findings"`  // an excerpt
	Total     int               `json:"total"`
}

// excerpt returns the first findings, without their keys. A key may be a secret, such as a
// session's, and alarms travel far.
func excerpt(all []compare.Finding) (first []compare.Finding) {
	for _, f := range all[:min(len(all), 10)] {
		first = append(first, compare.Finding{Object: f.Object, Text: f.Text})
	}
	return first
}

func verifiedIn(r *topology.Record) (v verified) {
	r.Notes.Get(topology.VerifiedNote, &v)
	return v
}

// verified returns the newest note. Without a primary, that is the note of the server that has applied the most.
func (l servers) verified() verified {
	best := l.primary()
	if best == nil {
		best = &server{}
		for _, s := range l.usable() {
			if s.Record.Epoch == l.latest().Epoch && best.Applied.Behind(s.Applied) > 0 {
				best = s
			}
		}
	}

	return verifiedIn(&best.Record)
}

// differs reports whether s is known to have wrong data. That is void once such a server has become the primary.
func (l servers) differs(s *server) bool {
	all := l.verified().Differing
	_, void := all[l.latest().Name]
	return all[s.Name].Confirmed && !void
}

// equal reports whether no comparison has found a difference on s.
func (l servers) equal(s *server) bool { return l.verified().Differing[s.Name].Total == 0 }

// clears reports whether the replica is equal to the primary in the objects of the findings.
func (r *ComparedReplica) clears(findings []compare.Finding) bool {
	return r.Error == "" && len(r.Differences) == 0 &&
		!slices.ContainsFunc(findings, func(f compare.Finding) bool { return compare.Names(r.Unchecked, f.Object) })
}

// merge adds the result of a comparison. One that is partial, of some tables only, can't clear a server.
func (v *verified) merge(c *Comparison, partial bool, now time.Time) {
	next := map[string]difference{}
	old, primaryDiffered := v.Differing[c.Primary]
	if primaryDiffered &&
		(partial || !slices.ContainsFunc(c.Replicas, func(r ComparedReplica) bool { return r.Error == "" })) {
		next[c.Primary] = old
	}

	for _, r := range c.Replicas {
		switch old, marked := v.Differing[r.Name]; {
		case len(r.Differences) > 0 && !r.left && (!partial || !marked):
			next[r.Name] = difference{r.id, c.Primary, old.Confirmed && !primaryDiffered, excerpt(r.Differences), len(r.Differences)}
		case marked && (partial || !r.clears(old.Findings)):
			next[r.Name] = old
		}
	}

	equal := slices.DeleteFunc(slices.Clone(c.Replicas), func(r ComparedReplica) bool { return next[r.Name].Total > 0 })
	for _, r := range c.Replicas {
		if d, marked := next[r.Name]; marked {
			outvoted := len(r.Differences) > 0 &&
				slices.ContainsFunc(equal, func(other ComparedReplica) bool { return other.clears(r.Differences) })
			d.Confirmed = outvoted || d.Confirmed && len(equal) > 0
			next[r.Name] = d
		}
	}

	v.Differing = next
	if !partial {
		v.finish(now, c.gap())
	}
}

// mark adds the differences of one replica, unless that replica is known to differ already.
func (v *verified) mark(r ComparedReplica, primary string) {
	next := map[string]difference{r.Name: {ID: r.id, From: primary, Findings: excerpt(r.Differences), Total: len(r.Differences)}}
	maps.Copy(next, v.Differing)
	v.Differing = next
}

// finish records the end of a comparison of all data, and why it was incomplete, or "".
func (v *verified) finish(now time.Time, failure string) {
	v.At = now.UTC().Truncate(time.Second)
	v.Failure = failure
	v.Failures++
	if failure == "" {
		v.Failures = 0
		v.Memory = ""
	}
}

// gap returns the first thing that was not compared, or "".
func (c *Comparison) gap() string {
	for _, r := range c.Replicas {
		if r.Error != "" {
			return r.Name + ": " + r.Error
		}
		if len(r.Unchecked) > 0 {
			return r.Name + ": " + r.Unchecked[0].String()
		}
	}

	return ""
}

// noteMemory records the end of a comparison of the MEMORY tables. A replica that took no part clears nothing.
func (v *verified) noteMemory(c *Comparison) {
	if c.gap() == "" {
		v.Memory = ""
	}

	for _, r := range c.Replicas {
		if len(r.Unchecked) > 0 {
			v.Memory = r.Name + ": " + r.Unchecked[0].String()
		}
	}
}

// updateVerified changes the note under the advisory lock of p, if that is still the primary of the epoch.
func (c *Cluster) updateVerified(ctx context.Context, p *server, epoch uint64, change func(*verified)) error {
	c.probe(ctx, p)

	if p.Err == nil {
		if err := (servers{p}).lock(ctx, lockWait); err != nil {
			return err
		}
		defer p.unlock(ctx) //nolint:errcheck // a failed session has no lock
	}

	if !p.leads(epoch) {
		return cmp.Or(p.refresh(ctx), errPrimaryMoved)
	}

	v := verifiedIn(&p.Record)
	before := topology.EncodeNote(v)
	change(&v)

	if topology.EncodeNote(v) == before {
		return nil
	}
	if !p.canCommit() {
		return fmt.Errorf("%s can't store the result, because no replica acknowledges: see drover mariadb status", p.Name)
	}

	return c.writeNote(ctx, p, topology.VerifiedNote, v)
}

// clearDifference records that the local server is a fresh clone of p.
func (c *Cluster) clearDifference(ctx context.Context, p *server) error {
	if _, marked := verifiedIn(&p.Record).Differing[c.self.Name]; !marked {
		return nil
	}

	err := c.updateVerified(ctx, p, p.Record.Epoch, func(v *verified) {
		delete(v.Differing, c.self.Name)
		for name, d := range maps.Clone(v.Differing) { // the operator has decided for the primary's data
			d.Confirmed = d.Confirmed || d.From == p.Name
			v.Differing[name] = d
		}
	})
	if err != nil {
		return fmt.Errorf("the clone is done, but still counts as different (%w): run drover mariadb verify", err)
	}

	return nil
}

func (v *verified) cure(name, primary string) string {
	clone := "on " + name + ", run: drover mariadb rejoin --clone"
	switch {
	case name == primary:
		return "check that data; then run: drover mariadb verify"
	case v.Differing[name].Confirmed:
		return clone
	}

	return "no replica is known to be equal, so " + primary + " may be the wrong one; if its data is right, then " + clone
}

// verifyProblems returns the known differences, and what the agent's comparisons could not read.
func (c *Cluster) verifyProblems() (list []Problem) {
	v := c.servers.verified()
	primary := c.servers.latest().Name
	for _, s := range c.servers.usable() {
		if d, marked := v.Differing[s.Name]; marked {
			list = append(list, problem(s.Name, "DIFFERS", v.cure(s.Name, primary), "differs from %s: %s", d.From,
				compare.Summarize(d.Findings, d.Total))...)
		}
	}

	gap := v.Memory
	if c.config.VerifyEvery > 0 && v.Failures > 1 {
		gap = v.Failure
	}
	if gap != "" {
		list = append(list, problem(primary, "UNVERIFIED", "fix that, or see verify_skip; then run: drover mariadb verify",
			"was not fully compared with its replicas (%s)", gap)...)
	}

	return list
}
