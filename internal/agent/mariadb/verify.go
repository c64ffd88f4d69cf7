package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// DefaultVerifyWait is how long a comparison waits for a replica that lags, unless the user chooses.
const DefaultVerifyWait = 5 * time.Minute

// VerifyOptions are the options of drover mariadb verify.
type VerifyOptions struct {
	Tables  []glob.Pattern // only these, as DATABASE.TABLE
	Wait    time.Duration
	Restart bool // do not go on where a comparison was interrupted

	memory []string // only these tables, by name
}

func (o *VerifyOptions) partial() bool { return len(o.Tables)+len(o.memory) > 0 }

// A Comparison is the result of Verify.
type Comparison struct {
	Primary  string                `json:"primary"`
	Tables   int64                 `json:"tables"`
	Rows     int64                 `json:"rows"`
	Seconds  float64               `json:"seconds"`
	Resumed  time.Time             `json:"resumed,omitzero"`  // when the interrupted comparison began that this one has finished
	Skipped  map[glob.Pattern]bool `json:"skipped,omitempty"` // whether each pattern of verify_skip has matched
	Replicas []ComparedReplica     `json:"replicas"`
}

// Equal reports whether all was compared, and nothing differs.
func (c *Comparison) Equal() bool {
	return !slices.ContainsFunc(c.Replicas, func(r ComparedReplica) bool { return !r.Equal })
}

// A ComparedReplica is the result for one replica.
type ComparedReplica struct {
	Name        string            `json:"name"`
	Equal       bool              `json:"equal"`                 // all was compared, and nothing differs
	Differences []compare.Finding `json:"differences,omitempty"` // the first of each object
	Unchecked   []compare.Finding `json:"unchecked,omitempty"`
	Reworded    []compare.Object  `json:"reworded_views,omitempty"`
	Error       string            `json:"error,omitempty"` // why its comparison did not finish
	Avoided     bool              `json:"avoided"`         // it takes no reads, and is not promoted while an equal replica remains
	Cure        string            `json:"cure,omitempty"`

	id   uint32
	left bool // it has stopped replicating, and may have been cloned since
}

// Verify compares the replicas with the primary, and stores the result there. It holds no advisory lock meanwhile.
func (c *Cluster) Verify(ctx context.Context, o VerifyOptions) (Comparison, error) {
	begin := time.Now()
	c.probeAll(ctx)

	if err := cmp.Or(c.needSelf(), c.checkPrimaryLogin()); err != nil {
		return Comparison{}, err
	}

	p := c.servers.writer()
	if p == nil {
		return Comparison{}, errors.New("found no primary to compare with: see drover mariadb status")
	}

	if err := c.checkTables(ctx, p, o.Tables); err != nil {
		return Comparison{}, err
	}

	epoch := p.Record.Epoch
	result := Comparison{Primary: p.Name, Skipped: map[glob.Pattern]bool{}}
	live, err := c.compareLive(ctx, p, o, &result)
	if err != nil {
		return Comparison{}, fmt.Errorf("compare with %s: %w", p.Name, err)
	}

	if live.Tables == 0 && !o.partial() && slices.Contains(slices.Collect(maps.Values(result.Skipped)), true) {
		return Comparison{}, errors.New("verify_skip leaves no table to compare: name less in drover.conf")
	}

	result.Tables = live.Tables
	result.Rows = live.Rows
	result.Seconds = time.Since(begin).Seconds()

	for i, s := range c.servers.without(p) {
		result.Replicas = append(result.Replicas, compared(s, live.Replicas[i]))
	}

	err = c.updateVerified(ctx, p, epoch, func(v *verified) {
		v.merge(&result, o.partial(), time.Now())
		if o.memory != nil {
			v.noteMemory(&result)
		}

		for i, r := range result.Replicas {
			if len(r.Differences) > 0 {
				result.Replicas[i].Avoided = v.Differing[r.Name].Confirmed
				result.Replicas[i].Cure = v.cure(r.Name, p.Name)
			}
		}
	})

	return result, err
}

// checkTables returns an error if a pattern matches no table that would be compared.
func (c *Cluster) checkTables(ctx context.Context, p *server, patterns []glob.Pattern) error {
	if len(patterns) == 0 {
		return nil
	}

	names, err := p.Column(ctx, "name", `SELECT CONCAT(table_schema, '.', table_name) name FROM information_schema.tables
		WHERE table_type<>'VIEW' AND table_schema<>'drover' AND table_schema `+session.UserSchemas)
	if err != nil {
		return fmt.Errorf("%s: list its tables: %w", p.Name, err)
	}

	names = slices.DeleteFunc(names, func(name string) bool { return matches(c.config.VerifySkip, name) })
	for _, pattern := range patterns {
		if !slices.ContainsFunc(names, pattern.Match) {
			return fmt.Errorf("%s has no table %q to compare: expected DATABASE.TABLE, outside verify_skip",
				p.Name, pattern)
		}
	}

	return nil
}

func compared(s *server, r *compare.Replica) ComparedReplica {
	result := ComparedReplica{
		Name:        s.Name,
		Differences: r.Differences,
		Unchecked:   r.Unchecked,
		Reworded:    r.Reworded,
		id:          s.ID,
	}

	if r.Err != nil {
		result.Error = oneLine(r.Err)
		result.left = !errors.Is(r.Err, compare.ErrLagging)
	}

	result.Equal = r.Err == nil && len(r.Differences)+len(r.Unchecked) == 0
	return result
}

// compareLive runs the comparison in sessions of its own. It returns a replica for each server but p, and sets
// Skipped and Resumed in the result.
func (c *Cluster) compareLive(ctx context.Context, p *server, o VerifyOptions, result *Comparison) (*compare.Live, error) {
	scope, err := c.scope(ctx, c.servers.usable())
	scope.Skip = func(object compare.Object) bool {
		chosen := !o.partial() || matches(o.Tables, object.Path()) || slices.Contains(o.memory, object.Path())
		for _, pattern := range c.config.VerifySkip {
			if match := chosen && pattern.Match(object.Path()); match || !o.partial() {
				result.Skipped[pattern] = result.Skipped[pattern] || match
			}
		}

		return !chosen || object.Database == "drover" || object.Path() == "drover" || c.config.skips(object)
	}

	epoch := p.Record.Epoch
	pace := newPacer(ctx, p.countCommits)
	live := &compare.Live{Scope: scope, Wait: o.Wait, TablesOnly: o.partial(), Rest: pace.rest, Progress: c.meter.Set}

	sessions := verifySessions{cluster: c, primary: p, live: live}
	defer sessions.close()

	var readerErr, lockerErr error
	live.Primary, readerErr = sessions.openReader(ctx, p)
	live.Locker, lockerErr = sessions.open(ctx, p)
	if err := cmp.Or(err, readerErr, lockerErr); err != nil {
		return nil, err
	}

	for _, s := range c.servers.without(p) {
		r := &compare.Replica{CatchUp: func(ctx context.Context, limit time.Duration) error {
			return s.catchUp(ctx, p, epoch, limit)
		}}
		r.Err = s.checkApplies(p)
		if r.Err == nil {
			r.Session, r.Err = sessions.openReader(ctx, s)
		}

		live.Replicas = append(live.Replicas, r)
	}

	c.meter.Begin("comparing with "+p.Name, 0, "rows")
	if o.partial() {
		return live, live.Run(ctx)
	}

	saved := c.newCheckpoint(p, live)
	live.Reached = saved.reach
	if !o.Restart {
		live.Earlier = saved.resume()
	}
	if live.Earlier != nil {
		result.Resumed = saved.Began
	}

	err = live.Run(ctx)
	saved.close(err)
	return live, err
}

// checkApplies returns why the replica s does not apply the transactions of p, or nil. It may be reconnecting.
func (s *server) checkApplies(p *server) error {
	switch {
	case s.Err != nil:
		return errors.New(session.Brief(s.Err))
	case !s.Usable() || !s.Follows(p.Address) || !s.Source.Applying:
		return fmt.Errorf("it does not replicate from %s", p.Name)
	}

	return nil
}

// scope returns what a comparison of the given servers covers.
func (c *Cluster) scope(ctx context.Context, l servers) (compare.Scope, error) {
	login, err := c.self.One(ctx, "SELECT CURRENT_USER() name")
	return compare.Scope{
		MySQL:   c.self.UUID != "",
		Schemas: session.UserSchemas,
		Login:   login["name"],
		Start:   time.Now(),
		Skip:    c.config.skips,
		Mixed:   slices.ContainsFunc(l, func(s *server) bool { return s.Version.Series() != l[0].Version.Series() }),
	}, err
}

func (c *Config) skips(o compare.Object) bool { return matches(c.VerifySkip, o.Path()) }

func matches(patterns []glob.Pattern, name string) bool {
	return slices.ContainsFunc(patterns, func(p glob.Pattern) bool { return p.Match(name) })
}
