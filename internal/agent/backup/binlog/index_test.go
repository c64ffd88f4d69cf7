package binlog

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
)

func hour(n int) time.Time { return time.Date(2026, 1, 1, n, 0, 0, 0, time.UTC) }

// storedLogs returns the index of a repository in which server 1 has written a, b, c and d, and
// server 2 later e. b and c began in the same second. Each log has 100 bytes, and takes 10.
func storedLogs(t *testing.T) Index {
	place, err := store.Open(t.Context(), store.Config{Path: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}

	r := &archive.Repository{Store: place}
	for _, l := range []Log{
		{Key: "a", Server: 1, Created: hour(0), Until: hour(10), Next: "b"},
		{Key: "b", Server: 1, Created: hour(10), Until: hour(10), Begins: GTIDs{0: 10}, Next: "c"},
		{Key: "c", Server: 1, Created: hour(10), Until: hour(20), Begins: GTIDs{0: 11}, Next: "d"},
		{Key: "d", Server: 1, Created: hour(20), Until: hour(30), Begins: GTIDs{0: 20}},
		{Key: "e", Server: 2, Created: hour(40), Until: hour(50)},
	} {
		l.Pieces = []Piece{{End: 100, File: archive.File{Size: 10}}}
		err = errors.Join(err, r.PutRecord(t.Context(), l.record(), l))
	}

	for _, name := range []string{"binlog/a/piece", "binlog/damaged/log.json"} {
		err = errors.Join(err, r.Put(t.Context(), name, strings.NewReader("x")))
	}

	x, damaged, loadErr := Load(t.Context(), r)
	err = errors.Join(err, loadErr)
	if err != nil || len(damaged) != 1 {
		t.Fatalf("got the error %v and the damage %v, want one damaged record", err, damaged)
	}

	return x
}

func TestExpired(t *testing.T) {
	x := storedLogs(t)
	for _, row := range []struct {
		name string
		kept []Position
		want string
	}{
		{"no backup of the database", nil, ""},
		{"before the oldest backup", []Position{{Log: "e", Time: hour(45)}, {Log: "c", Time: hour(15)}}, "ab"},
		{"a former primary's", []Position{{Log: "e", Time: hour(45)}}, "abcd"},
		{"the backup's log is not stored", []Position{{Log: "z", Time: hour(15)}}, "ab"},
		{"the clock was hours ahead", []Position{{Log: "c", Time: hour(35)}}, "ab"},
		{"the clock was hours behind", []Position{{Log: "c", Time: hour(5)}}, ""},
		{"a replica", []Position{{Primary: 1, GTID: "0-1-15", Time: hour(15)}}, "ab"},
		{"a replica that lags", []Position{{Primary: 1, GTID: "0-1-10", Time: hour(25)}}, "a"},
		{"a replica whose clock is hours ahead", []Position{{Primary: 1, GTID: "0-1-15", Time: hour(45)}}, "ab"},
		{"a replica whose clock is hours behind", []Position{{Primary: 1, GTID: "0-1-25", Time: hour(15)}}, "ab"},
	} {
		for range 100 { // the order of the map must not matter
			if got := strings.ReplaceAll(strings.Join(x.Expired(row.kept), ""), "binlog/", ""); got != row.want {
				t.Fatalf("%s: got %q, want %q", row.name, got, row.want)
			}
		}
	}
}

func TestPaths(t *testing.T) {
	x := storedLogs(t)
	for _, row := range []struct {
		name   string
		from   Position
		want   []string
		beyond bool // logs resume after a gap at hour 30
	}{
		{"its own logs", Position{Log: "c", Offset: 100}, []string{"c: 20 bytes, 30h0m0s"}, true},
		{"the newest log", Position{Log: "e"}, []string{"e: 10 bytes, 50h0m0s"}, false},
		{"its log is not stored that far", Position{Log: "c", Offset: 101}, nil, true},
		{"the primary's logs end too early", Position{Primary: 1, Time: hour(35)}, nil, true},
		{"the furthest first", Position{Log: "d", Primary: 2, Time: hour(45)}, []string{"e: 10 bytes, 50h0m0s", "d: 10 bytes, 30h0m0s"}, false},
	} {
		var got []string
		for _, p := range x.Paths(row.from) {
			got = append(got, fmt.Sprintf("%s: %d bytes, %v", p.Logs[0].Key, p.Size(), p.Until().Sub(hour(0))))
		}

		if beyond := x.Beyond(row.from, hour(30)); !slices.Equal(got, row.want) || beyond != row.beyond {
			t.Errorf("%s: got %q, %t; want %q, %t", row.name, got, beyond, row.want, row.beyond)
		}
	}
}
