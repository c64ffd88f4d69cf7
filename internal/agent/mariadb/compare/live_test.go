package compare

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

// The chunks must cover each row once, whatever the key is.
func TestChunks(t *testing.T) {
	for _, c := range []struct {
		columns, values string
		chunks          int
	}{
		{"a BIGINT UNSIGNED PRIMARY KEY", "(~0), (~1), (~2)", 4},
		{"a DECIMAL(40,30) PRIMARY KEY", "(-1.000000000000000000000000000001), (-1), (0)", 4},
		{"a VARCHAR(3) CHARSET gbk PRIMARY KEY", `(''), ('中'''), ('\\')`, 4},
		{"a TIME(1) NOT NULL UNIQUE", "('-1:00:00.5'), (0), (1)", 4},
		{"id INT, b ENUM('z', 'a'), c BINARY(1), PRIMARY KEY (id, b, c)", "(9, 'z', 0xff), (9, 'a', 0), (10, 'z', 0)", 4},
		{"a INT UNIQUE", "(1), (NULL), (NULL)", 1},
		{"a INT NOT NULL, KEY (a)", "(1), (1), (2)", 1},
		{"a FLOAT, b INT, PRIMARY KEY (b, a)", "(0.1, 1), (0.2, 1), (0.3, 1)", 4},
		{"a ENUM('a', 'b', 'c') PRIMARY KEY", "(1), (2), (3)", 4},
		{"a ENUM('2', '1', 'x,y'), b INT, PRIMARY KEY (a DESC, b)", "(0, 1), (2, 1), (2, 2)", 4},
		{"a ENUM('a', '') PRIMARY KEY", "(0), (1), (2)", 4},
		{"a SET('z', 'a') PRIMARY KEY", "(0), (2), (3)", 4},
		{"a SET('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k') PRIMARY KEY", "(0), (2), (3)", 1},
		{"b INT, a SET('a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j', 'k'), PRIMARY KEY (b, a)", "(1, 0), (1, 2), (1, 2047)", 4},
		{"a BIT(64) PRIMARY KEY", "(0), (~1), (~0)", 4},
		{"a DOUBLE PRIMARY KEY", "(-1e300), (5e-324), (0.1)", 4},
		{"a FLOAT(9,3) PRIMARY KEY", "(0.1), (0.101), (7.3)", 4},
		{"a INT, b CHAR(1), PRIMARY KEY (a, b DESC)", "(1, 'a'), (1, 'b'), (2, 'c')", 4},
	} {
		t.Run(c.columns, func(t *testing.T) {
			reset(t, "CREATE TABLE t ("+c.columns+"); INSERT IGNORE INTO t VALUES "+c.values)
			ctx := t.Context()
			s := connect(t, source)
			sets, err := (&table{Object: Object{KindTable, "d", "t"}, hasRows: true}).rowSets(ctx, s)
			must.NoError(t, err)

			k, err := sets[0].findKey(ctx, s)
			must.NoError(t, err)

			var counts string
			for rest := (&chunk{rowSet: &sets[0], key: k, where: "TRUE"}); rest != nil; {
				var head chunk
				head, rest, err = rest.split(ctx, s, 1)
				must.NoError(t, err)
				sum, err := head.checksum(ctx, s)
				must.NoError(t, err)
				counts += sum.rows
			}

			if len(counts) != c.chunks || counts != "1110" && counts != "3" {
				t.Errorf("the chunks have %s rows, want 3 rows in %d", counts, c.chunks)
			}
		})
	}
}

func TestLiteralStaysText(t *testing.T) {
	for text, want := range map[string]string{"-1.5": "-1.5", "1-- 1": "'1-- 1'", "1'1": "x'312731'"} {
		if got := (column{dataType: "int"}).literal([]byte(text)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

// An application writes between any two reads, unless a lock keeps it off.
func TestWritesRaiseNoAlarm(t *testing.T) {
	const count = "UPDATE t SET a=a+1 WHERE id=1"
	for _, c := range []struct {
		name, alter, write string
		locks              int
	}{
		{"counter", "", count, 1},
		{"MyISAM", "ENGINE=MyISAM", count, 1},
		{"flag without a key", "DROP PRIMARY KEY", "UPDATE t SET a=1-a", 1},
		{"log", "", "INSERT INTO t (id) SELECT MAX(id)+1 FROM t", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			reset(t, twoRows+"; ALTER TABLE t "+c.alter)
			l, r := newLive(t)
			locks := 0
			isLocked := trackLock(l)
			r.CatchUp = func(ctx context.Context, _ time.Duration) error {
				var hurry string
				if isLocked() {
					hurry = "SET lock_wait_timeout=0, innodb_lock_wait_timeout=0 /*M! , max_statement_time=0.05 */;"
				}

				if _, err := source.SQL(ctx, "USE d;"+hurry+c.write); err != nil {
					locks++
				} else {
					run(t, c.write, copied)
				}

				return nil
			}

			want(t, l, "")
			if locks != c.locks || l.Tables != 1 || l.Rows < 2 {
				t.Errorf("%d locks, want %d; %d rows of %d tables", locks, c.locks, l.Rows, l.Tables)
			}
		})
	}
}

func TestLastChunkDiffers(t *testing.T) {
	reset(t, "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO t VALUES ()"+strings.Repeat(",()", firstChunk))
	run(t, "INSERT INTO t VALUES (9999)", copied)
	l, _ := newLive(t)
	want(t, l, "table d.t has an extra row: id=9999")
	if l.Rows != firstChunk+1 {
		t.Errorf("%d rows, want %d", l.Rows, firstChunk+1)
	}
}

func TestGapsInAnIntegerKey(t *testing.T) {
	for key, ids := range map[string]string{"id": "-3000+n", "id DESC": "n", "id, n": "7", "`id`": "9223372036854769807+n", "id ASC": "n*n*n"} {
		reset(t, "CREATE TABLE skipped (n INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO skipped VALUES ()"+strings.Repeat(",()", 5999)+
			"; CREATE TABLE t (id BIGINT, n INT, a INT, PRIMARY KEY ("+key+")) SELECT "+ids+" id, n FROM skipped")

		l, _ := newLive(t)
		want(t, l, "")
		if l.Rows != 6000 {
			t.Errorf("%s: read %d rows of 6000", key, l.Rows)
		}

		run(t, "UPDATE t SET a=1 WHERE n=3000", copied)
		l, r := newLive(t)
		must.NoError(t, l.Run(t.Context()))
		if len(r.Differences) != 1 {
			t.Errorf("%s: found %v", key, r.Differences)
		}
	}
}

// A tab sorts before the spaces with which an index pads a CHAR.
func TestKeyWithoutPadding(t *testing.T) {
	reset(t, "CREATE TABLE skipped (n INT AUTO_INCREMENT PRIMARY KEY); INSERT INTO skipped VALUES ()"+strings.Repeat(",()", 2399)+
		"; CREATE TABLE t (a CHAR(4) COLLATE /*M! utf8mb4_nopad_bin */ /*!80000 utf8mb4_0900_bin */, n INT, PRIMARY KEY (a, n))"+
		" SELECT ELT(1+n%3, 'a', 'a\t', 'b') a, n FROM skipped")

	l, _ := newLive(t)
	want(t, l, "")
	if l.Rows != 2400 {
		t.Errorf("read %d rows of 2400", l.Rows)
	}
}

func TestObjectThatCameAndWent(t *testing.T) {
	reset(t, twoRows)
	l, _ := newLive(t)
	m := Manifest{Scope: l.Scope}
	must.NoError(t, m.ReadObjects(t.Context(), l.Primary))
	must.NoError(t, m.CheckObjects(t.Context(), l.Primary))

	for _, change := range []string{"CREATE PROCEDURE p() DO 1", "DROP PROCEDURE p"} {
		run(t, change, source)
		if err := m.CheckObjects(t.Context(), l.Primary); !errors.Is(err, ErrChanged) {
			t.Errorf("after %s: got %v, want ErrChanged", change, err)
		}
	}
}

func TestDefinitionKeepsChanging(t *testing.T) {
	reset(t, twoRows)
	l, r := newLive(t)
	n := 0
	r.Session.(*session).before = func(string) error {
		n++
		run(t, fmt.Sprint("ALTER TABLE t ALTER a SET DEFAULT ", n), source, copied)
		return nil
	}

	want(t, l, "table d.t was not compared: its definition keeps changing")
}

func TestFailures(t *testing.T) {
	const next = "table d.u has 0 rows instead of 1"
	lockWait := &mysql.MySQLError{Number: 1205, Message: "wait"}
	for _, c := range []struct {
		name      string
		onPrimary bool
		times     int
		err       error
		want      string
		rows      int64
	}{
		{"a lock passes", false, tableAttempts - 1, lockWait, next, 3},
		{"a lock stays", false, tableAttempts, lockWait, next + "][table d.t was not compared: Error 1205: wait", 3},
		{"too large", true, 1, &mysql.MySQLError{Number: sqlconn.CodeQueryTimeout}, next + "][table d.t " + tooLarge, 1},
		{"dropped", true, tableAttempts, &mysql.MySQLError{Number: sqlconn.CodeNoTable}, next, 1},
		{"the replica dies", false, 1, io.EOF, "EOF", 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			reset(t, twoRows+"; CREATE TABLE u SELECT 1 a")
			run(t, "DELETE FROM u", copied)

			l, r := newLive(t)
			s := r.Session
			if c.onPrimary {
				s = l.Primary
			}

			s.(*session).before = func(query string) error {
				if c.times == 0 || !strings.Contains(query, "sum FROM `d`.`t`") {
					return nil
				}
				c.times--
				return c.err
			}

			want(t, l, c.want)
			if l.Rows != c.rows {
				t.Errorf("%d rows, want %d", l.Rows, c.rows)
			}
		})
	}
}

func TestLagUnderLock(t *testing.T) {
	reset(t, twoRows)
	run(t, "DELETE FROM t", copied)

	for wait, text := range map[time.Duration]string{0: ErrLagging.Error(), time.Hour: "table d.t lacks a row: id=1"} {
		l, r := newLive(t)
		lag := ErrLagging
		l.Wait = wait

		isLocked := trackLock(l)
		r.CatchUp = func(context.Context, time.Duration) (err error) {
			if isLocked() {
				err, lag = lag, nil
			}
			return err
		}

		want(t, l, text)
		run(t, "UPDATE t SET a=a+1", source) // no lock is left
	}
}
