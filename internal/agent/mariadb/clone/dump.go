package clone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	maxLessons  = 30 // attempts that give way, and find another table that must be copied early
	maxSetbacks = 5  // attempts that give way, and find nothing new

	busyPause     = 500 * time.Millisecond
	conflictPause = 2 * time.Second // for the queries that have queued
)

// maxRotations is how often a dump begins a new binary log to find its position. Once may not be enough: see checkOffset.
const maxRotations = 4

// Dump writes all data of the local server to w as SQL. Unlike Fetch, it accepts data that a load would change.
func (c *Cloner) Dump(ctx context.Context, w io.Writer) (Image, error) {
	file, err := newSpool(c.Folder)
	if err != nil {
		return Image{}, err
	}
	defer file.close()

	var image Image
	if err := c.dump(ctx, c.Local, &image, file); err != nil {
		return Image{}, err
	}

	return image, file.copyTo(w)
}

// dump stores all data of s as SQL, and describes it in the image. It begins again if it has to give way to the site.
func (c *Cloner) dump(ctx context.Context, s *Server, image *Image, into *spool) (err error) {
	if err := s.dialect().checkDump(ctx, s); err != nil {
		return err
	}
	if image.manifest.Scope, err = s.Scope(ctx); err != nil {
		return err
	}

	r := retries{cloner: c, source: s, order: newOrder()}
	try := func(w *spoolWriter) error { return c.tryDump(ctx, s, r.order, image, w) }
	for {
		err := awaitViews(ctx, func() error { return into.fill(try) })
		if err == nil {
			return nil
		}

		if err := r.prepare(ctx, err); err != nil {
			return err
		}
	}
}

// retries counts the failed attempts of one dump.
type retries struct {
	cloner *Cloner
	source *Server
	order  *order

	lessons, setbacks int
	busySince         time.Time // zero if the last attempt could begin
	rotations         int
}

// prepare gets ready for another attempt after a failure. It returns an error if there is to be none.
func (r *retries) prepare(ctx context.Context, failure error) error {
	if isBusy(failure) {
		return r.awaitQuietMoment(ctx)
	}
	r.busySince = time.Time{}

	conflict, gaveWay := errors.AsType[*giveway.ConflictError](failure)
	switch {
	case errors.Is(failure, session.ErrNoPosition) && r.rotations < maxRotations:
		// A large event hides the position, and a new binary log leaves that event behind.
		r.rotations++
		return r.source.Do(ctx, "begin a new binary log", "FLUSH LOCAL BINARY LOGS")
	case gaveWay && r.order.prefer(conflict.Tables):
		r.lessons++
	case gaveWay, errors.Is(failure, compare.ErrChanged):
		r.setbacks++
	default:
		return failure
	}

	if r.lessons == maxLessons || r.setbacks == maxSetbacks {
		return fmt.Errorf("the copy of %s gave way %d times, because %w: %s",
			r.source.ServerName, r.lessons+r.setbacks, failure, adviceFor(conflict))
	}

	r.cloner.Notify("The copy begins again, because %v.", failure)
	return sleep.For(ctx, conflictPause)
}

// adviceFor says how to avoid a conflict. The conflict is nil if an object was changed.
func adviceFor(conflict *giveway.ConflictError) string {
	switch {
	case conflict == nil:
		return "pause the job that changes it"
	case len(conflict.Tables) == 0:
		return "pause the jobs that send DDL, or that write to tables outside InnoDB"
	default:
		return "pause the job that changes it, or convert a table of another engine to InnoDB"
	}
}

func (r *retries) awaitQuietMoment(ctx context.Context) error {
	if r.busySince.IsZero() {
		r.busySince = time.Now()
	}
	if time.Since(r.busySince) > session.StatementTimeout {
		return fmt.Errorf("%s: %w", r.source.ServerName, errBusy)
	}

	return sleep.For(ctx, busyPause)
}
