package catalog

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
)

// A Check records what verifying a backup has found.
type Check struct {
	Hashed   time.Time `json:"hashed,omitzero"`    // when its hashes were last right
	Damage   string    `json:"damage,omitempty"`   // why they were not
	Proven   time.Time `json:"proven,omitzero"`    // when it was last restored and compared
	Seconds  float64   `json:"seconds"`            // how long that took
	Mismatch string    `json:"mismatch,omitempty"` // that it differed
	Failed   bool      `json:"failed,omitempty"`   // a program failed on it, through its fault or the machine's
}

// SaveCheck stores the backup's Check.
func (b *Backup) SaveCheck(ctx context.Context, r *archive.Repository) error {
	return r.PutRecord(ctx, path.Join(b.ID, CheckName), b.Check)
}

// CheckHashes reads all files of the backup and checks their hashes. The error may be an *archive.DamageError.
func (b *Backup) CheckHashes(ctx context.Context, r *archive.Repository, count tool.Counter) error {
	for _, f := range b.Stored() {
		if err := r.Check(ctx, f, count); err != nil {
			return err
		}
	}
	return b.CheckSums(ctx, r)
}

// CheckSums checks SHA256SUMS, which a restore without Drover relies on.
func (b *Backup) CheckSums(ctx context.Context, r *archive.Repository) error {
	name := path.Join(b.ID, sumsName)
	text, err := r.GetSmall(ctx, name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && string(text) != b.sums() {
		return &archive.DamageError{Name: name, Problem: "it does not have the hashes in " + entryName}
	}
	return err
}

func (e *Entry) checkSizes(files []store.File) error {
	for _, want := range e.Stored() {
		i := slices.IndexFunc(files, func(f store.File) bool { return f.Name == want.Name })
		if i < 0 {
			return &archive.DamageError{Name: want.Name, Problem: "it is missing"}
		}

		if err := want.CheckSize(files[i].Size); err != nil {
			return err
		}
	}

	return nil
}
