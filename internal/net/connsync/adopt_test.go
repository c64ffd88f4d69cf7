package connsync

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A batchTable notes the size of each batch, and fails the first.
type batchTable struct {
	Table
	sizes []int
}

var errFirstBatch = errors.New("the first batch fails")

func (t *batchTable) Adopt(connections []lvs.SyncedConnection) (int, error) {
	t.sizes = append(t.sizes, len(connections))
	if len(t.sizes) == 1 {
		return 0, errFirstBatch
	}
	return len(connections), nil
}

func TestAdoptBodies(t *testing.T) {
	t.Parallel()

	body := func(n int) (b []byte) {
		for range n {
			b = appendRecord(b, &connection)
		}
		return b
	}

	unknown := appendRecord(nil, new(change(connection, func(c *lvs.SyncedConnection) { c.Protocol = 99 })))
	for _, row := range []struct {
		name   string
		bodies [][]byte
		sizes  []int
		want   Counts
	}{
		{"none, to retry those that wait", nil, []int{0}, Counts{}},
		{"several in a batch", [][]byte{body(2), unknown, body(3)}, []int{5}, Counts{ReceivedConnections: 5, LeftOut: 1}},
		{"two batches", [][]byte{body(adoptBatch - 1), body(1), body(3)}, []int{adoptBatch, 3}, Counts{ReceivedConnections: adoptBatch + 3, Adopted: 3}},
		{
			"a malformed one",
			[][]byte{body(2), append(body(4), 0), body(1)},
			[]int{3},
			Counts{ReceivedConnections: 3, Refused: map[string]uint64{ReasonConnection.String(): 1}},
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			table := &batchTable{}
			a := adopter{table: table, stats: &Stats{}, log: newRateLogger(logTo(t))}
			if err := a.adoptBodies(row.bodies); !errors.Is(err, errFirstBatch) {
				t.Errorf("error %v, want %v", err, errFirstBatch)
			}

			row.want.TableFailures = 1
			if row.want.Refused == nil {
				row.want.Refused = map[string]uint64{}
			}
			if diff := cmp.Diff(row.sizes, table.sizes) + cmp.Diff(row.want, a.stats.Counts()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// TestQueuedRecordsAge: the time in the send queue comes off the timeouts, whatever the records' sizes.
func TestQueuedRecordsAge(t *testing.T) {
	t.Parallel()

	const s = time.Second
	body := func(timeouts [3]time.Duration) (b []byte) {
		for i, c := range []lvs.SyncedConnection{
			change(connection, func(c *lvs.SyncedConnection) { c.Splice.MSS = 1460 }), // it needs padding
			change(connection, func(c *lvs.SyncedConnection) { c.Destination = end("[2001:db8::1]:80") }),
			connection,
		} {
			c.Timeout = timeouts[i]
			b = appendRecord(b, &c)
		}

		return b
	}

	queued := [3]time.Duration{900 * s, 6 * s, 2 * s}
	for waited, want := range map[time.Duration][3]time.Duration{s - 1: queued, s: {899 * s, 5 * s, s}, 6*s + s/2: {894 * s, s, s}} {
		var st stream
		now := time.Unix(1000, 0)
		st.add(now, []chunk{{body: body(queued)}})
		if _, sent := st.next(now.Add(waited)); !cmp.Equal(sent.body, body(want)) {
			t.Errorf("after %v: sent %x, want the timeouts %v", waited, sent.body, want)
		}
	}
}
