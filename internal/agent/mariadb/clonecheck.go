package mariadb

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// checkClone returns an error if copying the primary p to the local server would fail, or would block p's commits because no
// other replica acknowledges them. The result upgrade reports whether the copy needs mariadb-upgrade.
func (c *Cluster) checkClone(ctx context.Context, p *server) (upgrade bool, err error) {
	s := c.self
	if upgrade, err = s.dialect.checkCopy(s, p); err != nil {
		return false, err
	}
	if err := s.checkEngines(ctx, p); err != nil {
		return false, err
	}
	if err := awaitXA(ctx, func() error { return p.refusePrepared(ctx) }); err != nil {
		return false, err
	}
	if !s.usable() && !s.cloning { // in the cluster, the primary has decided what becomes of them
		if err := s.refusePrepared(ctx); err != nil {
			return false, err
		}
	}
	if silent := c.servers.silent(); len(silent) > 0 && c.soleWitness(p) {
		return false, errSoleWitness(s, fmt.Errorf("%s can't be reached", silent))
	}
	return upgrade, nil
}

func (mariaDB) checkCopy(s, p *server) (upgrade bool, err error) {
	ours, theirs := s.Version, p.Version
	if !ours.AtLeast(theirs.Major, theirs.Minor, 0) {
		return false, fmt.Errorf("MariaDB %s can't load a copy of %s, which runs %s: upgrade %s first", ours.Series(), p.Name, theirs.Series(), s.Name)
	}
	programs := []string{"mariadb", "mariadb-dump"}
	if upgrade = ours.Series() != theirs.Series(); upgrade {
		programs = append(programs, "mariadb-upgrade")
	}
	return upgrade, needPrograms("install mariadb-client and mariadb-server", programs...)
}

func needPrograms(cure string, programs ...string) error {
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is missing: %s", program, cure)
		}
	}
	return nil
}

// checkEngines returns an error unless s has every storage engine that p's tables use. MariaDB may silently substitute
// a missing engine.
func (s *server) checkEngines(ctx context.Context, p *server) error {
	ours, err := s.Column(ctx, "name", "SELECT engine name FROM information_schema.engines WHERE support IN ('YES', 'DEFAULT')")
	if err != nil {
		return fmt.Errorf("%s: list its engines: %w", s.Name, err)
	}
	used, err := p.Column(ctx, "name", "SELECT DISTINCT engine name FROM information_schema.tables WHERE engine IS NOT NULL AND table_schema "+session.UserSchemas)
	if err != nil {
		return fmt.Errorf("%s: list its engines: %w", p.Name, err)
	}
	for _, engine := range used {
		if !slices.Contains(ours, engine) {
			return fmt.Errorf("%s has tables with the engine %s: install it on %s first", p.Name, engine, s.Name)
		}
	}
	return nil
}

// checkSelectLimit returns an error if the server's default would cut a list of the dump program short. That can't override it.
func (s *server) checkSelectLimit(ctx context.Context) error {
	r, err := s.One(ctx, "SELECT @@global.sql_select_limit most")
	if r == nil || r.Uint("most") > math.MaxInt32 {
		return err
	}
	longest, err := s.One(ctx, `SELECT GREATEST(100, (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema `+session.UserSchemas+`),
		(SELECT MAX(table_rows) FROM information_schema.tables WHERE table_schema='mysql' AND table_name NOT RLIKE '^help|_stats$|_log$')) n`)
	if longest.Uint("n") > r.Uint("most") {
		return fmt.Errorf("%s has sql_select_limit=%s, which would cut its dump short: there, run SET GLOBAL sql_select_limit=DEFAULT", s.Name, r["most"])
	}
	return err
}

// lostMemoryRows reports whether replication has failed on a server that has MEMORY tables. A restart empties those tables,
// and MariaDB logs that locally, under the sequence number of the primary's next transaction. Starting replication again
// would skip that transaction.
func (s *server) lostMemoryRows(ctx context.Context) (bool, error) {
	if s.source.applying || s.source.sqlError == "" {
		return false, nil
	}
	names, err := s.Column(ctx, "name", memoryTables+" LIMIT 1")
	return len(names) > 0, err
}

// openMemoryTables has a restarted MySQL log that they are empty. If a dump caused that, it would look like a write during the clone.
func (s *server) openMemoryTables(ctx context.Context) error {
	if s.uuid == "" {
		return nil
	}
	_, tables, _ := s.tables(ctx) // the dump reports errors
	for _, t := range tables {
		if t["engine"] == "MEMORY" {
			_, _ = s.One(ctx, "SELECT 1 FROM "+tableName(t)+" LIMIT 1")
		}
	}
	return s.look(ctx)
}

const memoryTables = `SELECT CONCAT(table_schema, '.', table_name) name FROM information_schema.tables
	WHERE engine='MEMORY' AND table_schema ` + session.UserSchemas
