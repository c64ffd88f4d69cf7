package schemas

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"
)

// churnTables are the small tables that a Churn changes.
const churnTables = `CREATE DATABASE churn; USE churn;
	CREATE TABLE cache (n INT); CREATE TABLE forms (n INT, answer ENUM('yes', '?')); CREATE TABLE hits (n INT) ENGINE=MyISAM;
	CREATE TABLE live (n INT); CREATE TABLE staged (n INT); CREATE TABLE scratch0 (n INT);
	CREATE TRIGGER doubled BEFORE INSERT ON live FOR EACH ROW SET NEW.n=2*NEW.n;
	CREATE TABLE report (n INT); CREATE VIEW reported AS SELECT n FROM report;
	CREATE VIEW cached AS SELECT n FROM cache`

// churnSteps are what applications do to their tables. THIS and NEXT count the times that a step was taken.
var churnSteps = []string{
	"TRUNCATE cache; INSERT INTO cache VALUES (THIS), (NEXT)",
	"INSERT INTO hits VALUES (THIS)",
	"ALTER TABLE forms ADD cNEXT INT DEFAULT NEXT; INSERT INTO forms (n) VALUES (THIS); ALTER TABLE forms DROP cNEXT, FORCE",
	"INSERT INTO staged VALUES (THIS); RENAME TABLE live TO spare, staged TO live, spare TO staged",
	"CREATE TABLE scratchNEXT (n INT); INSERT INTO scratchNEXT VALUES (NEXT); DROP TABLE scratchTHIS",
	"DROP TABLE report; DO SLEEP(0.02); CREATE TABLE report (n INT)",
	"CREATE DATABASE jobTHIS; CREATE VIEW jobTHIS AS SELECT THIS n; DO SLEEP(0.05); DROP VIEW jobTHIS; DROP DATABASE jobTHIS",
}

// An Application sends statements to a server until it is stopped. A statement that fails is an error of the test.
type Application struct {
	t       *testing.T
	db      *sql.DB
	running context.Context
	stop    context.CancelFunc
	clients sync.WaitGroup

	mu      sync.Mutex // protects what follows
	count   int
	longest time.Duration
	slowest string
}

// NewApplication returns an application without clients.
func NewApplication(t *testing.T, db *sql.DB) *Application {
	a := &Application{t: t, db: db}
	a.running, a.stop = context.WithCancel(t.Context())
	t.Cleanup(a.clients.Wait)
	return a
}

// Churn creates the database churn. One client then truncates, alters, renames, creates and drops its tables, and
// another client reads them.
func (a *Application) Churn() {
	a.t.Helper()

	conn := open(a.t, a.db)
	defer conn.Close()

	if _, err := conn.ExecContext(a.running, churnTables); err != nil {
		a.t.Fatal(err)
	}

	random := rand.New(rand.NewPCG(*firstSeed, 0))
	taken := make([]int, len(churnSteps))
	a.client(func() string {
		i := random.IntN(len(churnSteps))
		taken[i]++
		return "USE churn; " + strings.NewReplacer("THIS", fmt.Sprint(taken[i]-1), "NEXT", fmt.Sprint(taken[i])).Replace(churnSteps[i])
	})

	a.Repeat("USE churn; SELECT 1 FROM cached; SELECT 1 FROM forms; SELECT 1 FROM live; SELECT 1 FROM hits")
}

// Repeat adds a client that sends the same statements again and again.
func (a *Application) Repeat(statements string) {
	a.client(func() string { return statements })
}

func (a *Application) client(next func() string) {
	const pause = 50 * time.Millisecond

	conn := open(a.t, a.db)
	a.clients.Go(func() {
		defer conn.Close()

		for ; a.running.Err() == nil; time.Sleep(pause) {
			for statement := range strings.SplitSeq(next(), "; ") {
				if err := a.send(conn, statement); err != nil {
					a.t.Errorf("the application's %s: %v", statement, err)
					return
				}
			}
		}
	})
}

func (a *Application) send(conn *sql.Conn, statement string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()

	start := time.Now()
	_, err := conn.ExecContext(ctx, statement)
	took := time.Since(start)

	a.mu.Lock()
	defer a.mu.Unlock()

	a.count++
	if took > a.longest {
		a.longest = took
		a.slowest = statement
	}

	return err
}

// Report logs the slowest statement since the last report, and returns its time.
func (a *Application) Report(during string) time.Duration {
	a.t.Helper()

	a.mu.Lock()
	defer a.mu.Unlock()

	longest := a.longest
	a.t.Logf("during %s, the slowest of %d statements took %.2f s: %s", during, a.count, longest.Seconds(), a.slowest)
	a.count = 0
	a.longest = 0

	return longest
}

// Stop waits for the clients' last statements.
func (a *Application) Stop() {
	a.stop()
	a.clients.Wait()
}
