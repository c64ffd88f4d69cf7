package filesync

import (
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// Status is file sync as one server sees it.
type Status = wire.FilesStatus

// TreeStatus is one tree on this server.
type TreeStatus = wire.TreeStatus

// A State summarizes how far one server's copy of a tree is synced.
type State = wire.SyncState

// The sync states of one server's copy of a tree.
const (
	Synced    State = "in step"
	Syncing   State = "syncing"
	Changed   State = "changed" // it has local changes
	Failing   State = "failing" // some files don't arrive, or none
	Away      State = "away"
	Unchecked State = "unchecked" // nothing is queued, but this server or the peer may have undetected changes
)

// ServerStatus is the sync status of one server's copy of a tree.
type ServerStatus = wire.TreeServer

// Status returns the current status of file sync on this server, as a value of type Status.
func (p *part) Status() any { return p.status() }

func (p *part) status() Status {
	c, trees, _ := p.running()
	s := Status{Name: c.Name, Servers: c.Servers, Trees: []TreeStatus{}}
	for _, t := range trees {
		s.Trees = append(s.Trees, t.status())
	}
	return s
}

func (t *tree) status() TreeStatus {
	s := TreeStatus{Name: t.Name, Path: disk.Text(t.Path), Merge: t.Merge, Shared: t.Shared, Servers: []ServerStatus{}}
	if t.broken != nil {
		s.Problem = t.broken.Error()
		return s
	}

	s.ReplicaStatus = t.replica.Status()
	s.Release = disk.Text(t.currentRelease())

	if _, err := findServer(t.servers, s.Origin); err != nil {
		s.Problem = "the origin " + s.Origin + " is no longer in drover.conf: run drover files move-origin --force on the new one"
	}

	s.Failover = t.Failover
	s.Stays = t.failoverStatus()
	s.Incoming = t.incoming(s.Claim)

	for _, l := range t.links {
		if t.sends(s.Claim) {
			s.Servers = append(s.Servers, l.status())
		} else if l.Name == s.Origin {
			s.Servers = append(s.Servers, l.ownStatus())
		}
	}

	return s
}

// overdue is how late a canary, the once-a-second probe of the sync delay, may be while the server still counts as
// Synced.
const overdue = 2 * time.Second

func (l *link) status() ServerStatus {
	ours := l.tree.replica.Status()

	l.mu.Lock()
	defer l.mu.Unlock()

	late := time.Since(l.arrived) - replica.CanaryEvery
	s := ServerStatus{
		Name:        l.Name,
		State:       Synced,
		Behind:      max(l.took, late).Seconds(),
		Queue:       len(l.queue) + l.sending + len(l.failed),
		Sent:        l.sent,
		LastError:   l.lastErr,
		LastErrorAt: l.lastErrAt,
		Progress:    l.meter.Report(),
		Copy:        l.theirs,
	}

	switch {
	case !l.connected:
		s.State = Away
	case l.err != nil:
		s.State = Failing
	case s.Queue > 0 || s.Progress.Step != "" || late > overdue || l.took == 0:
		s.State = Syncing
	case l.theirs.Drift > 0 && (!l.tree.Shared || l.theirs.Paused != ""):
		s.State = Changed
	case ours.Drift > 0 || l.theirs.Drift > 0 || ours.Writing || l.theirs.Writing: // deletions wait, or a file is still open
		s.State = Syncing
	case ours.Unchecked != "" || l.theirs.Unchecked != "":
		s.State = Unchecked
	}

	return s
}

// ownStatus returns the sync status of this server's copy, as the peer that sends to it last
// reported it. It corrects the status for the report's age, for local changes, and for errors of
// our link to that peer.
func (l *link) ownStatus() ServerStatus {
	l.mu.Lock()
	defer l.mu.Unlock()

	s := l.view
	s.Name = l.tree.self
	s.Copy = replica.Status{}

	if late := time.Since(l.viewAt) - replica.CanaryEvery; late > overdue || s.State == "" {
		s.State = Syncing
		s.Behind = s.Behind + max(0, late.Seconds())
	}

	if s.State == Synced && l.tree.replica.Status().Drift > 0 { // the origin learns of the drift with the next canary
		s.State = Changed
	}

	switch {
	case l.err == nil:
	case l.connected:
		s.State = Failing
		s.LastError = l.lastErr
		s.LastErrorAt = l.lastErrAt
	default:
		s.State = Away
		s.LastError = "can't reach the origin " + l.Name + ": " + l.lastErr
		s.LastErrorAt = l.lastErrAt
	}

	return s
}
