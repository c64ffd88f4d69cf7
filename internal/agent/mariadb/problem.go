package mariadb

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Problem describes a fault of one server, and how to fix it.
type Problem = wire.DatabaseProblem

func problem(server, kind, cure, format string, args ...any) []Problem {
	return []Problem{{Server: server, Kind: kind, Text: server + " " + fmt.Sprintf(format, args...), Cure: cure}}
}

func (c *Cluster) loginCure(s *server) string {
	return fmt.Sprintf("give all servers the same %s and server lines, then run drover mariadb init on %s",
		c.config.SecretFile, s.Name)
}

func (c *Cluster) primaryProblems(writes Writes, beating bool) []Problem {
	p := c.servers.primary()
	name := c.servers.latest().Name
	switch {
	case name == "", writes == WritesUnknown:

	case p == nil:
		return problem(name, "NO_PRIMARY", "unless it is about to return, run: drover mariadb failover",
			"was the primary, and no server takes writes now")

	case writes == WritesStopped:
		err := decide.MayReopen(c.servers.states(), &p.State)
		cure := "run: drover mariadb failover"
		if err == nil {
			return problem(name, "READ_ONLY", "start its agent, or run: drover mariadb failover --to "+name,
				"is the primary, but still read-only")
		}

		if !c.servers.states().HasMajority() {
			cure = "start the other servers; if they are down and were not promoted, run: drover mariadb alone --force"
		}

		return problem(name, "READ_ONLY", cure, "stays read-only: %v", err)

	case writes == WritesWaiting:
		return problem(name, "WAITING", "bring a replica back, or run: drover mariadb alone",
			"has no replica that acknowledges, so writes wait")

	case writes == WritesAlone:
		cure := "bring a replica back; this ends when it has caught up"
		if p.Record.Alone != topology.Alone {
			cure = "run: drover mariadb alone --end"
		}
		return problem(name, "ALONE", cure, "commits without a replica, so a failover could lose commits")

	case !beating:
		return problem(name, "NO_HEARTBEAT", "start its agent; if that runs, look for a full disk",
			"writes no heartbeat, so the lag is unknown")
	}

	return nil
}

func (c *Cluster) serverProblems(s *server, line *ServerStatus) []Problem {
	rejoin := "on " + s.Name + ", run: drover mariadb rejoin"
	_, unsupported := errors.AsType[session.UnsupportedError](s.Err)
	switch {
	case unsupported:
		return problem(s.Name, "UNSUPPORTED", "install a version that fits", "can't be managed: %v", s.Err)
	case line.Role == RoleUnknown: // see loginProblems
		return nil
	case line.Role == RoleDown:
		cure := fmt.Sprintf("start %s there and check port %d; a new server needs: drover mariadb init",
			c.Flavor(), c.config.AdminPort)
		return problem(s.Name, "DOWN", cure, "can't be reached: %s", session.Brief(s.Err))
	case line.Role == RoleNew:
		return problem(s.Name, "NEW", "on "+s.Name+", run: drover mariadb init", "is not set up")
	case line.Role == RoleCloning:
		return problem(s.Name, "CLONING", "wait; if the copy was interrupted, then "+rejoin,
			"has an incomplete copy of the data")
	case line.Role == RolePrimary || c.servers.primary() == nil:
		return nil
	case line.Role == RoleDetached:
		return problem(s.Name, "DETACHED", rejoin, "is neither the primary nor a replica")
	}

	return c.replicaProblems(s, line, rejoin)
}

func (c *Cluster) replicaProblems(s *server, line *ServerStatus, rejoin string) []Problem {
	switch p := c.servers.primary(); {
	case s.Errant():
		return problem(s.Name, "DIVERGED", rejoin, "has transactions of its own, up to %s", s.ErrantGTIDs())
	case s.skipped(p):
		return problem(s.Name, "BROKEN", rejoin+" --clone",
			"misses transactions that %s has not logged, as after loading a dump that sets GTID_PURGED", p.Name)
	case s.Stranded() || s.aheadOf(p):
		return problem(s.Name, "BROKEN", rejoin+" --clone",
			"misses transactions: the binary log of %s has gone back, as after RESET MASTER", p.Name)
	case len(s.foreign(p)) > 0:
		return problem(s.Name, "DIVERGED", rejoin+" --clone", "has transactions that %s lacks: %s",
			p.Name, s.foreign(p))
	case s.Writable:
		return problem(s.Name, "WRITABLE", rejoin, "is a replica, but not read-only")
	case s.Source.Filter != "":
		return problem(s.Name, "UNSAFE", "remove the filter; then "+rejoin+" --clone",
			"has %s, so it acknowledges commits that it drops",
			s.Source.Filter)
	case !s.Follows(p.Address):
		return problem(s.Name, "BROKEN", rejoin, "replicates from %s, not from %s", s.Source.Host, p.Name)
	case s.Source.SQLError != "" && !s.Source.Applying:
		return problem(s.Name, "BROKEN", "fix the cause; then "+rejoin+" (with --clone if its data differs)",
			"can't apply a transaction: %s",
			s.Source.SQLError)
	case s.Source.IOErrno == sqlconn.CodeBinlogGone:
		return problem(s.Name, "BROKEN", rejoin+" --clone", "can't continue from the binary logs of %s: %s",
			p.Name, s.Source.IOError)
	case !s.Source.Connected() && s.Source.IOError != "":
		return problem(s.Name, "BROKEN", "check its network and disk; then "+rejoin, "receives nothing from %s: %s",
			p.Name, s.Source.IOError)
	case !line.Replicating:
		return problem(s.Name, "STOPPED", rejoin, "is not replicating")
	case c.standsStill(s):
		return problem(s.Name, "STALLED",
			"check its network and disk; after RESET MASTER on "+p.Name+", "+rejoin+" --clone",
			"is connected to %s, but receives nothing", p.Name)
	case line.Lag != nil && *line.Lag > c.config.MaxLag.Seconds():
		return problem(s.Name, "LAGGING",
			"look for a long transaction, a lock or a slow disk there: SHOW PROCESSLIST", "is %.0f s behind", *line.Lag)
	case !line.SemiSync && p.Writable:
		return problem(s.Name, "ASYNC", "its agent fixes this once it has caught up; or "+rejoin,
			"does not acknowledge commits")
	}

	return nil
}

// unsafeSettings returns a Problem for each server on which one of the safety settings has changed since init.
func (c *Cluster) unsafeSettings(ctx context.Context) (list []Problem) {
	for _, s := range c.servers.usable() {
		list = append(list, s.unsafeSettings(ctx)...)
	}
	return list
}

func (s *server) unsafeSettings(ctx context.Context) (list []Problem) {
	safety := s.dialect.safety()
	names := make([]string, len(safety))
	for i, setting := range safety {
		names[i] = setting.name
	}

	ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
	defer cancel()

	now, err := s.Variables(ctx, "SHOW GLOBAL VARIABLES WHERE variable_name IN ('"+strings.Join(names, "', '")+"')")
	persisted, _ := s.dialect.overridden(ctx, s) // the next status asks again

	for _, name := range persisted {
		list = append(list, problem(s.Name, "UNSAFE", "there, run: RESET PERSIST "+name,
			"has SET PERSIST %s, which overrides its role at the next start", name)...)
	}

	if wrong := changes(now, safety); err == nil && len(wrong) > 0 {
		w := wrong[0]
		list = append(list, problem(s.Name, "UNSAFE", fmt.Sprintf("set it back to %s", w.To),
			"has %s=%s, which can lose commits", w.Name, w.From)...)
	}

	return list
}

// reword names the commands in the status after the servers' flavor.
func (c *Cluster) reword(s *Status) {
	for i, p := range s.Problems {
		s.Problems[i].Text = Reword(c.Flavor(), p.Text)
		s.Problems[i].Cure = Reword(c.Flavor(), p.Cure)
	}
}
