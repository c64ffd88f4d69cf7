package clone

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// Check returns an error if copying the primary to the local server would fail. The result upgrade reports whether the
// copy needs mariadb-upgrade.
func (c *Cloner) Check(ctx context.Context, primary *Server) (upgrade bool, err error) {
	upgrade, err = c.Local.dialect().checkCopy(c.Local, primary)
	if err != nil {
		return false, err
	}

	if err := c.Local.checkEngines(ctx, primary); err != nil {
		return false, err
	}

	if err := primary.withSession(ctx, func(s *Server) error { return s.checkObjects(ctx) }); err != nil {
		return false, err
	}

	if err := awaitXA(ctx, func() error { return primary.CheckXA(ctx) }); err != nil {
		return false, err
	}

	return upgrade, nil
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
func (s *Server) checkEngines(ctx context.Context, p *Server) error {
	ours, err := s.Column(ctx, "name",
		"SELECT engine name FROM information_schema.engines WHERE support IN ('YES', 'DEFAULT')")
	if err != nil {
		return fmt.Errorf("%s: list its engines: %w", s.ServerName, err)
	}

	used, err := p.Column(ctx, "name",
		"SELECT DISTINCT engine name FROM information_schema.tables WHERE engine IS NOT NULL AND table_schema "+session.UserSchemas)
	if err != nil {
		return fmt.Errorf("%s: list its engines: %w", p.ServerName, err)
	}

	for _, engine := range used {
		if !slices.Contains(ours, engine) {
			return fmt.Errorf("%s has tables with the engine %s: install it on %s first",
				p.ServerName, engine, s.ServerName)
		}
	}

	return nil
}

// checkDump returns an error if the server's sql_select_limit would cut short a list that mariadb-dump
// reads. The program can't override that setting.
func (mariaDB) checkDump(ctx context.Context, s *Server) error {
	r, err := s.One(ctx, "SELECT @@global.sql_select_limit most")
	if r == nil || r.Uint("most") > math.MaxInt32 {
		return err
	}

	longest, err := s.One(ctx, `SELECT GREATEST(100,
		(SELECT MAX(table_rows) FROM information_schema.tables WHERE table_schema='mysql' AND table_name NOT RLIKE '^help|_stats$|_log$')) n`)
	if longest.Uint("n") > r.Uint("most") {
		return fmt.Errorf("%s has sql_select_limit=%s, which would cut its dump short: there, run SET GLOBAL sql_select_limit=DEFAULT",
			s.ServerName, r["most"])
	}

	return err
}

// OpenMemoryTables makes a restarted MySQL log that its MEMORY tables are empty. If a dump caused those log entries,
// they would look like a write during the clone. Errors are left for the dump to report.
func (s *Server) OpenMemoryTables(ctx context.Context) {
	tables, _ := s.tables(ctx)
	for _, t := range tables {
		if t["engine"] == "MEMORY" {
			_, _ = s.One(ctx, "SELECT 1 FROM "+tableName(t)+" LIMIT 1")
		}
	}
}
