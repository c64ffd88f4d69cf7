package mariadb

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const journalFormat = 1

// A journal says how the local server gets its old data back. It is a file in rescue_folder while a clone loads, so that
// another process can undo a clone that was killed.
type journal struct {
	Format   int         `json:"format"`
	Rescued  string      `json:"rescued,omitempty"` // the SQL file with the old data; empty: it is in oldDataFile
	History  string      `json:"history"`
	Position string      `json:"position"`
	Unplaced bool        `json:"unplaced,omitempty"` // replication can't continue from that data
	Source   uint32      `json:"source,omitempty"`   // the server_id that it was replicating from
	Limits   sqlconn.Row `json:"limits,omitempty"`   // the variables that a load changes

	Digest compare.Digest `json:"digest"` // of the old data
}

func (c *Cluster) journalFile() string {
	return filepath.Join(c.config.RescueFolder, c.self.Name+"-clone.json")
}

func (c *Cluster) oldDataFile() string {
	return filepath.Join(c.config.RescueFolder, c.self.Name+"-clone.sql.zst")
}

func (c *Cluster) hasJournal() bool {
	_, err := os.Stat(c.journalFile())
	return err == nil
}

func (c *Cluster) removeJournal() {
	_ = os.Remove(c.journalFile()) // without cloningMark, nothing reads it
	_ = os.Remove(c.oldDataFile())
}

// keepOld dumps the local server before a clone, unless Cluster.rescue has done that. It returns nil if an earlier clone has
// dropped the data, or if dumping fails, as it may after a crash: Cluster.rescue has saved what only this server has.
func (c *Cluster) keepOld(ctx context.Context, j *Joined) *journal {
	if c.self.cloning {
		return nil
	}
	c.removeJournal()
	old, file := j.saved, j.Rescued
	if file == "" || j.Transactions > 0 {
		file = ""
		err := writeCompressed(c.oldDataFile(), func(w io.Writer) error { return c.dump(ctx, c.self, &old, w) })
		if err != nil {
			if ctx.Err() == nil {
				c.notify("If the load fails, %s can't get its old data back: %v", c.self.Name, err)
			}
			return nil
		}
	}
	return &journal{Format: journalFormat, Rescued: file, Position: old.position.String(), Unplaced: old.lacksXA, Digest: old.manifest.Digest()}
}

// writeJournal adds the local server's state to old, and stores it.
func (c *Cluster) writeJournal(ctx context.Context, old *journal) (err error) {
	s := c.self
	if old.Limits, err = s.One(ctx, readLoadLimits); err != nil {
		return err
	}
	if s.source.host != "" && s.source.port != c.config.AdminPort { // its own binary log does not show its position
		old.Unplaced = true
	}
	if old.History = s.history.String(); s.source.running() {
		old.Source = s.source.id
	}
	return writeText(c.journalFile(), 0o600, encode(old)+"\n")
}

func (c *Cluster) readJournal() (old journal, history, position gtid.List, err error) {
	text, err := os.ReadFile(c.journalFile())
	if err != nil {
		return old, nil, nil, err
	}
	err = json.Unmarshal(text, &old)
	history, err1 := gtid.Parse(old.History)
	position, err2 := gtid.Parse(old.Position)
	if errors.Join(err, err1, err2) != nil || old.Format != journalFormat {
		return old, nil, nil, fmt.Errorf("%s is damaged, or from a newer Drover", c.journalFile())
	}
	return old, history, position, nil
}

// undoClone loads the old data again if a clone has failed or was killed. It returns the outcome as a clause, or "" if there
// was nothing to undo. The caller must hold lockRejoin.
func (c *Cluster) undoClone(ctx context.Context) (string, error) {
	if !c.hasJournal() {
		c.removeJournal()
		return "", nil
	}
	s := c.self
	c.visit(ctx, s)
	if err := c.lockSelf(ctx); err != nil {
		return "", err
	}
	if !s.cloning {
		c.removeJournal()
		return "", nil
	}
	old, history, position, err := c.readJournal()
	var lost []string
	if err == nil {
		lost, err = c.reload(ctx, &old)
	}
	if slices.ContainsFunc(lost, func(name string) bool { return strings.HasPrefix(name, compare.KindTable) }) {
		old.Unplaced = true
	}
	if err == nil && !old.Unplaced {
		err = s.dialect.setHistory(ctx, s, history, position)
	}
	if err != nil {
		return "", err
	}
	c.removeJournal()
	outcome := s.Name + " has its old data again"
	if len(lost) > 0 {
		outcome += fmt.Sprintf(" except for %.300s", strings.Join(lost, ", "))
	}
	if old.Unplaced {
		return outcome + ", but replicates only after a clone", nil
	}
	c.survey(ctx)
	if p := c.servers.writer(); p != nil && p.id == old.Source {
		if err := c.follow(ctx, p); err != nil {
			outcome += ", but: " + err.Error()
		}
	}
	return outcome, nil
}

// reload loads the old data, and returns the objects that are not as they were. It goes on after an error, because the object that
// has stopped the clone is likely to be there too.
func (c *Cluster) reload(ctx context.Context, old *journal) (lost []string, err error) {
	f, err := os.Open(cmp.Or(old.Rescued, c.oldDataFile()))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	c.notify("The clone is unfinished, so %s loads its old data again.", c.self.Name)
	err = c.replaceData(ctx, func(w io.Writer) error {
		if old.Rescued == "" {
			return spool{f}.copyTo(w)
		}
		_, err := io.Copy(w, f)
		return err
	}, "--force")
	if err != nil {
		return nil, err
	}
	scope, err := c.scope(ctx, nil)
	if err == nil {
		scope.Skip = func(compare.Object) bool { return false } // verify_skip may have changed
		err = c.aside(ctx, c.self, func(s *server) error {
			if err = s.Exec(ctx, compare.Settings); err == nil {
				lost, err = old.Digest.Check(ctx, s.Session, scope)
			}
			return err
		})
	}
	return lost, err
}

// undoAfter undoes an unfinished clone after a command has failed or was interrupted. It returns cause, with the outcome appended.
func (c *Cluster) undoAfter(ctx context.Context, cause error) error {
	if cause == nil {
		return nil
	}
	switch outcome, err := c.undoClone(context.WithoutCancel(ctx)); {
	case err != nil:
		return fmt.Errorf("%w; loading the old data failed too: %w", cause, err)
	case outcome == "":
		return cause
	case ctx.Err() != nil: // the command then prints no error
		c.notify("%s.", outcome)
		fallthrough
	default:
		return fmt.Errorf("%w; %s", cause, outcome)
	}
}
