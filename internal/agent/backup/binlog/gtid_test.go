package binlog

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

const serverUUID = "11111111-1111-1111-1111-111111111111"

// mysqlLog writes a log that follows the transactions 1 to 4. Transaction n begins at second 100,
// and commits at second 100+n.
func mysqlLog(t *testing.T, numbers ...uint64) (path string, offsets []int64) {
	log := []byte(magic)
	id := bytes.Repeat([]byte{0x11}, 16)
	number := func(n uint64) []byte { return little.AppendUint64(nil, n) }

	add := func(kind byte, parts ...[]byte) {
		head := make([]byte, headerSize)
		body := slices.Concat(parts...)
		head[0] = 100
		head[4] = kind
		little.PutUint32(head[9:], uint32(headerSize+len(body)))
		log = slices.Concat(log, head, body)
	}

	add(15)
	add(previousGTIDsEvent, number(1), id, number(1), number(1), number(5), []byte("crc!"))

	for _, n := range numbers {
		offsets = append(offsets, int64(len(log)))
		onReplica := number(999_000_000 | 1<<55)[:7]
		onPrimary := number((100+n)*1e6 + 999999)[:7]
		add(mysqlGTIDEvent, []byte{0}, id, number(n), make([]byte, 17), onReplica, onPrimary, []byte("crc!"))
	}

	path = filepath.Join(t.TempDir(), "binlog.000002")
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}

	return path, offsets
}

func TestEnterMySQLLog(t *testing.T) {
	path, offsets := mysqlLog(t, 5, 6, 7, 8, 9)
	l, err := Describe(path, "timeline", 1)
	if err != nil || l.Executed != serverUUID+":1-4" || l.Format() != 2 {
		t.Fatalf("got %+v, %v", l, err)
	}

	for position, want := range map[string]bool{serverUUID + ":1-4": true, serverUUID + ":1-6": true, serverUUID + ":1-3": false, "0-1-9": false} {
		if got := l.beginsBefore(parseHistory(position)); got != want {
			t.Errorf("the log begins before %s: got %t", position, got)
		}
	}

	c := cutter{to: time.Unix(108, 0), state: parseHistory(""), want: parseHistory(serverUUID + ":1-6")}
	if done, err := c.cut(path, true); !done || err != nil || c.Offset != offsets[2] || c.Transactions != 2 {
		t.Errorf("want the transactions 7 and 8, from %d: got %+v, %v", offsets[2], c.Replay, err)
	}
}
