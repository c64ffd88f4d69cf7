package mariadb

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A tail is the end of a server's binary log, from the first transaction that the primary lacks.
type tail struct {
	files        []string  // none: the logs no longer hold all of it
	offset       uint64    // in the first file
	transactions int       // not counting heartbeats
	own          gtid.List // on MySQL, which has no offset: the transactions that the primary lacks
}

// rescue saves the transactions that only the local server has, or a full dump, in the rescue folder, and sets
// j.Cloned. If those transactions are only heartbeats, it discards them, and no clone is needed.
func (c *Cluster) rescue(ctx context.Context, p *server, j *Joined) error {
	s := c.self

	databases, err := s.Databases(ctx)
	if err != nil || len(databases) == 0 {
		return err
	}

	c.meter.Begin("saving what only "+s.Name+" has", 0, "")

	// If a clone is due anyway, the tail stays empty, and all data is saved.
	var t tail
	if !j.Cloned {
		t, err = s.dialect.findTail(ctx, s, s.sharedHistory(p))
		if err != nil {
			return fmt.Errorf("%s: read the binary log: %w", s.Name, err)
		}
	}

	onlyHeartbeats := len(t.files) > 0 && t.transactions == 0
	if onlyHeartbeats {
		return s.dialect.rewind(ctx, s, t, p.History)
	}

	path := filepath.Join(c.config.RescueFolder, s.Name+time.Now().UTC().Format("-20060102-150405.000")+".sql")
	if err := c.save(ctx, t, j, path); err != nil {
		return fmt.Errorf("save the rows of %s: %w; its data is unchanged", s.Name, err)
	}

	j.Cloned = true
	j.Rescued = path
	j.Transactions = t.transactions
	return nil
}

// save writes the transactions of t as SQL to a file in the rescue folder. If t has no files, it writes a dump of all
// data, and describes the dump in j.
func (c *Cluster) save(ctx context.Context, t tail, j *Joined, path string) error {
	if err := os.MkdirAll(c.config.RescueFolder, 0o700); err != nil {
		return err
	}

	return writeFile(path, 0o600, func(w io.Writer) (err error) {
		if len(t.files) > 0 {
			return c.self.dialect.saveTail(ctx, c, t, w)
		}

		j.saved, err = c.cloner().Dump(ctx, w)
		return err
	})
}

func (mariaDB) saveTail(ctx context.Context, c *Cluster, t tail, w io.Writer) error {
	return c.runClient(ctx, c.self, nil, w, "mariadb-binlog",
		"--read-from-remote-server", "--to-last-log", "--verbose", "--skip-gtid-strict-mode",
		fmt.Sprint("--start-position=", t.offset), t.files[0])
}

var gtidPattern = lazy.Compile(`\d+-\d+-\d+`)

// eventGTIDs returns the GTIDs that an event of SHOW BINLOG EVENTS names.
func eventGTIDs(event sqlconn.Row) gtid.List {
	list, _ := gtid.Parse(strings.Join(gtidPattern.FindAllString(event["Info"], -1), ",")) // the pattern has checked them
	return list
}

// findTail returns the end of the binary log of s, from the first transaction that the primary
// lacks. The argument shared is the GTID history that both servers have. The search starts in the
// newest log file that begins within that history.
func (mariaDB) findTail(ctx context.Context, s *server, shared gtid.List) (tail, error) {
	files, err := s.Column(ctx, "Log_name", "SHOW BINARY LOGS")
	if err != nil {
		return tail{}, err
	}

	for i, file := range slices.Backward(files) {
		within := false
		err := s.Each(ctx, func(event sqlconn.Row) {
			within = within || event["Event_type"] == "Gtid_list" && len(shared.Lacks(eventGTIDs(event))) == 0
		}, "SHOW BINLOG EVENTS IN ? LIMIT 3", file)
		if err != nil {
			return tail{}, err
		}

		if within {
			return s.readTail(ctx, files[i:], shared), ctx.Err()
		}
	}

	return tail{}, nil
}

// readTail searches the given binary logs for the first transaction that is not in the history
// shared with the primary. It counts the transactions from there, except heartbeats. It returns an
// empty tail if a file is damaged, as after a full disk.
func (s *server) readTail(ctx context.Context, files []string, shared gtid.List) (t tail) {
	for i, file := range files {
		uncounted := false // the current transaction is in the tail, and has changed no data so far

		visit := func(event sqlconn.Row) {
			kind := event["Event_type"]
			if kind == "Gtid" {
				if t.files == nil && len(shared.Lacks(eventGTIDs(event))) > 0 {
					t.files = files[i:]
					t.offset = event.Uint("Pos")
				}
				uncounted = t.files != nil
				return
			}
			if !uncounted {
				return
			}

			isStatement := strings.Contains(strings.ToLower(kind), "query")
			changesRows := kind == "Table_map" && !strings.HasSuffix(event["Info"], " (drover.heartbeat)")
			if isStatement || changesRows {
				t.transactions++
				uncounted = false
			}
		}

		if err := s.Each(ctx, visit, "SHOW BINLOG EVENTS IN ?", file); err != nil {
			return tail{}
		}
	}

	return t
}

// rewind resets the GTID history of s to before its errant transactions t, which must all be
// heartbeats. The data needs no undoing, because the primary's next heartbeat overwrites the row in
// drover.heartbeat.
func (m mariaDB) rewind(ctx context.Context, s *server, t tail, history gtid.List) error {
	position, err := s.PositionAt(ctx, t.files[0], t.offset)
	if err != nil {
		return err
	}

	if err := s.forgetHistory(ctx); err != nil {
		return err
	}

	return m.setHistory(ctx, s, history, position)
}
