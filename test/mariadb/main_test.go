// Package mariadb_test runs `drover mariadb` on real servers in a lab, with clients that write
// through the director. The servers are MariaDB, or the MySQL in the folder that DROVER_TEST_MYSQL
// names.
package mariadb_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/need"
)

var (
	program   string // drover, built once
	emptyData string // a data directory to copy
)

func TestMain(m *testing.M) {
	need.Root(need.All(m))

	flag.Parse()
	status, err := runTests(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "database tests:", err)
		status = 1
	}

	os.Exit(status)
}

func runTests(m *testing.M) (status int, err error) {
	run, err := leftover.Begin()
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, run.End()) }()

	program = filepath.Join(run.Folder(), "drover")
	emptyData = filepath.Join(run.Folder(), "empty")
	if err := binary.Install(program); err != nil {
		return 1, err
	}

	if err := errors.Join(database.UseMySQL(), database.Install(context.Background(), emptyData)); err != nil {
		return 1, err
	}

	// The tests wait more than they work. But five sites of MySQL starve two cores, until a cluster loses its leader.
	if err := flag.Set("test.parallel", either("5", "3")); err != nil {
		return 1, err
	}

	return m.Run(), nil
}

// stepTimeout is far longer than any step of a test takes.
const stepTimeout = 90 * time.Second

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) await(what string, done func() bool) {
	s.t.Helper()
	for begin := time.Now(); !done(); time.Sleep(min(10*time.Millisecond+time.Since(begin)/5, time.Second)) {
		if time.Since(begin) > stepTimeout {
			s.t.Fatalf("still waiting for %s", what)
		}
	}
}
