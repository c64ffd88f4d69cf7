package binlog

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

// A source describes the MariaDB server whose binary logs a Shipper copies, so that it can still
// copy them once the server has stopped.
type source struct {
	Timeline string `json:"timeline"`
	ServerID uint32 `json:"server_id"`
	Replica  bool   `json:"replica"`
	System   string `json:"system_tablespace"`
	Logs     string `json:"logs"`
	Index    string `json:"index"`

	Filter mariadb.LogFilter `json:"filter,omitzero"`
}

func (s *Shipper) remember(i mariadb.Info) {
	var old source
	now := source{i.Timeline, i.ServerID, i.Replica, i.System, i.Logs, i.LogIndex, i.Filters.Log}
	if archive.LoadRecord(s.Memory, &old) != nil || !reflect.DeepEqual(old, now) {
		_ = archive.SaveRecord(s.Memory, now) // a full local disk must not stop the copy
	}
}

// ShipStopped copies the last transactions of a server that has stopped or crashed, if its logs are still there.
func (s *Shipper) ShipStopped(ctx context.Context, r *archive.Repository) error {
	var was source
	if archive.LoadRecord(s.Memory, &was) != nil {
		return nil
	}

	index, err := os.ReadFile(was.Index)
	if now, _ := mariadb.Timeline(was.System, was.ServerID); err != nil || now != "" && now != was.Timeline {
		return nil
	}

	var files []mariadb.Log
	var until time.Time
	for line := range strings.Lines(string(index)) {
		stat, err := os.Stat(filepath.Join(was.Logs, filepath.Base(strings.TrimSpace(line))))
		if err != nil {
			files = nil // the logs before a missing one don't lead to those after it
			continue
		}

		files = append(files, mariadb.Log{Name: stat.Name(), Size: stat.Size()})
		if !was.Replica {
			until = stat.ModTime().UTC().Truncate(time.Second).Add(time.Second) // after that, another server may have taken over
		}
	}

	if len(files) == 0 || files[len(files)-1] == s.stopped {
		return nil
	}

	last := &files[len(files)-1]
	seen := *last

	last.Size, err = scan(filepath.Join(was.Logs, last.Name), func(event) bool { return true })
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}

	info := mariadb.Info{
		Timeline: was.Timeline,
		ServerID: was.ServerID,
		Replica:  was.Replica,
		Logs:     was.Logs,
		Filters:  mariadb.Filters{Log: was.Filter},
	}

	if err := s.shipFiles(ctx, r, info, files, until); err != nil {
		return err
	}

	s.stopped = seen
	return nil
}
