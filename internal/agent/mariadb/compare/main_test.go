package compare

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab/database"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// The tests use two real servers without replication. They run each write on both.
var source, copied *database.Server

func TestMain(m *testing.M) {
	if database.MySQL() == "" {
		need.Programs(need.All(m), "mariadb-install-db", "mariadbd")
	}

	if err := runTests(m); err != nil {
		panic(err)
	}
}

func runTests(m *testing.M) error {
	folder, err := os.MkdirTemp("/dev/shm", "compare")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()

	ctx := context.Background()
	if err := errors.Join(database.UseMySQL(), os.Mkdir(folder+"/0", 0o700), database.Install(ctx, folder+"/0/data"), os.CopyFS(folder+"/1", os.DirFS(folder+"/0"))); err != nil {
		return err
	}

	for i, s := range []**database.Server{&source, &copied} {
		if *s, err = database.Start(ctx, database.Options{Folder: fmt.Sprint(folder, "/", i)}); err != nil {
			return err
		}
		defer (*s).Close()

		(*s).DB.SetMaxIdleConns(0)
	}

	m.Run()
	return nil
}

func run(t *testing.T, statements string, on ...*database.Server) {
	t.Helper()
	for _, s := range on {
		_, err := s.SQL(t.Context(), "SET NAMES utf8mb4; SET timestamp=1e9; CREATE DATABASE IF NOT EXISTS d; USE d; "+statements)
		must.NoError(t, err)
	}
}

// reset gives both servers a new database d.
func reset(t *testing.T, statements string) {
	t.Helper()
	run(t, "DROP DATABASE d; DROP USER IF EXISTS u; CREATE DATABASE d CHARSET utf8mb4 COLLATE utf8mb4_general_ci; USE d; "+statements, source, copied)
}

type session struct {
	conn   *sql.Conn
	before func(query string) error
}

func connect(t *testing.T, s *database.Server) *session {
	conn, err := s.DB.Conn(t.Context())
	must.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	c := &session{conn, func(string) error { return nil }}
	must.NoError(t, c.Exec(t.Context(), Settings))
	return c
}

func (s *session) Exec(ctx context.Context, statements string, args ...any) (err error) {
	err = s.before(statements)
	if err == nil {
		_, err = s.conn.ExecContext(ctx, statements, args...)
	}
	return err
}

func (s *session) Query(ctx context.Context, query string, args ...any) (all []sqlconn.Row, err error) {
	if err := s.before(query); err != nil {
		return nil, err
	}

	rows, err := s.conn.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	names, err := rows.Columns()
	for err == nil && rows.Next() {
		values := make([]any, len(names))
		r := sqlconn.Row{}

		for i := range values {
			values[i] = new(sql.NullString)
		}

		err = rows.Scan(values...)
		for i, name := range names {
			r[name] = values[i].(*sql.NullString).String
		}

		all = append(all, r)
	}

	return all, errors.Join(err, rows.Err())
}

func scope() Scope {
	return Scope{MySQL: database.MySQL() != "", Schemas: "='d'", Login: "own@%", Start: time.Now(), Skip: func(o Object) bool { return o.Name == "skipped" }}
}

func newLive(t *testing.T) (*Live, *Replica) {
	r := &Replica{Session: connect(t, copied), CatchUp: func(context.Context, time.Duration) error { return nil }}
	return &Live{
		Scope: scope(), Primary: connect(t, source), Locker: connect(t, source), Replicas: []*Replica{r}, TablesOnly: true,
		Rest: func(context.Context, time.Duration) error { return nil }, Progress: func(_, _ int64) {},
	}, r
}

// want checks the result of a comparison.
func want(t *testing.T, l *Live, text string) {
	t.Helper()
	must.NoError(t, l.Run(t.Context()))
	r := l.Replicas[0]
	if got := strings.NewReplacer("[]", "", "<nil>", "").Replace(fmt.Sprintf("%v%v%v%v", r.Differences, r.Unchecked, r.Reworded, r.Err)); strings.Trim(got, "[]") != text {
		t.Errorf("verify: got %s\nwant %s", got, text)
	}
}

// trackLock returns a function that reports whether the comparison has a lock on the primary.
func trackLock(l *Live) func() bool {
	var last string
	l.Locker.(*session).before = func(statement string) error {
		last = statement
		return nil
	}

	return func() bool { return strings.Contains(last, " LOCK ") }
}
