package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/access"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

const (
	backupFolder   = "backups"
	backupInterval = time.Hour
	backupLayout   = "20060102T150405.000Z"
	// maxSnapshot is above etcd's quota. It keeps a voter from filling the disks of the others.
	maxSnapshot = 600 << 20
)

// An Occasion is why a backup was made. It is part of the file's name.
type Occasion string

// The values of Occasion.
const (
	Hourly       Occasion = "hourly"
	BeforeChange Occasion = "change"
	Asked        Occasion = "asked"
)

// kept is how many backups of each occasion stay, so that many changes don't push out the hourly ones.
var kept = map[Occasion]int{Hourly: 24, BeforeChange: 10, Asked: 10}

// ErrOutsideEtcd means that the cluster's state is in the user's own etcd, which Drover does not manage.
var ErrOutsideEtcd = errors.New("the state is in an etcd of your own: back it up and restore it with etcd's tools")

// A Backup is a snapshot of etcd in the cluster's folder.
type Backup struct {
	File     string    `json:"file"`
	At       time.Time `json:"at"`
	Occasion Occasion  `json:"occasion"`
}

// Backups lists the backups in the cluster's folder, the newest first.
func Backups(folder string) []Backup {
	entries, _ := os.ReadDir(filepath.Join(folder, backupFolder)) // without the folder there are none
	backups := []Backup{}
	for _, e := range slices.Backward(entries) {
		name, isSnapshot := strings.CutSuffix(e.Name(), ".db")
		stamp, occasion, _ := strings.Cut(name, "-")
		at, err := time.Parse(backupLayout, stamp)
		if isSnapshot && err == nil && kept[Occasion(occasion)] > 0 {
			backups = append(backups, Backup{filepath.Join(folder, backupFolder, e.Name()), at, Occasion(occasion)})
		}
	}

	return backups
}

// BackUp saves a snapshot of etcd in the cluster's folder, and deletes old ones. It needs a quorum.
func BackUp(ctx context.Context, s *cluster.Session, occasion Occasion) (Backup, error) {
	if len(s.Roster().Endpoints) > 0 {
		return Backup{}, ErrOutsideEtcd
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	return keepBackup(s.Folder(), occasion, time.Now(), func(w io.Writer) error {
		return s.Etcd().Snapshot(ctx, &bounded{w, maxSnapshot})
	})
}

func keepBackup(folder string, occasion Occasion, now time.Time, write func(io.Writer) error) (Backup, error) {
	b := Backup{filepath.Join(folder, backupFolder, now.UTC().Format(backupLayout)+"-"+string(occasion)+".db"), now, occasion}

	// Mkdir, not MkdirAll: the cluster's folder must not come back after the machine has left.
	if err := os.Mkdir(filepath.Dir(b.File), 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return Backup{}, err
	}

	if err := atomicfile.Fill(b.File, 0o600, write); err != nil {
		return Backup{}, fmt.Errorf("save the cluster's state: %w", err)
	}

	// The new one is never deleted, even if a wrong clock has dated others later.
	others := slices.DeleteFunc(Backups(folder), func(o Backup) bool {
		return o.Occasion != occasion || o.File == b.File
	})
	for _, old := range others[min(len(others), kept[occasion]-1):] {
		if err := os.Remove(old.File); err != nil && !errors.Is(err, os.ErrNotExist) {
			return b, err
		}
	}

	return b, nil
}

// A bounded writer fails once more than left bytes are written.
type bounded struct {
	w    io.Writer
	left int
}

func (b *bounded) Write(data []byte) (int, error) {
	b.left -= len(data)
	if b.left < 0 {
		return 0, errors.New("the snapshot is larger than etcd's quota")
	}
	return b.w.Write(data)
}

// backUp makes a backup each hour, and one whenever the cluster has other machines than at the last.
func (m *member) backUp(ctx context.Context) error {
	r := m.session.Roster()
	if !access.KeepsBackups(r, m.session.Self()) {
		return nil
	}

	var ids string
	for _, machine := range r.Machines {
		ids += machine.ID
	}

	backups := Backups(m.folder)
	hourly := slices.IndexFunc(backups, func(b Backup) bool { return b.Occasion == Hourly && !b.At.After(time.Now()) })
	var err error
	switch {
	case hourly < 0 || time.Since(backups[hourly].At) >= backupInterval:
		_, err = BackUp(ctx, m.session, Hourly)
	case m.backedUp != "" && m.backedUp != ids:
		_, err = BackUp(ctx, m.session, BeforeChange)
	}

	if err == nil {
		m.backedUp = ids
	}

	return err
}
