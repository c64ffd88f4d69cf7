package archive

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// The format versions of the JSON records that backups and restores write, and of the files that
// those list. A record gets the oldest that can describe it, so that older programs read all that
// they understand, and refuse the rest.
const (
	FormatMariaDB = 1
	FormatMySQL   = 2 // the record describes a backup or a binary log of MySQL
	newestFormat  = FormatMySQL
)

// ErrNewer says that a record has a format that this version does not know.
var ErrNewer = errors.New("a newer Drover wrote it: upgrade Drover on this machine")

const checksumKey = `  "checksum": `

// encode makes a record of a struct: indented JSON with a version first and a checksum of the lines before it last.
func encode(v any) ([]byte, error) {
	fields, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return nil, err
	}

	version := FormatMariaDB
	if record, is := v.(interface{ Format() int }); is {
		version = record.Format()
	}

	return withChecksum(fmt.Appendf(nil, "{\n  \"version\": %d,%s,\n", version, fields[1:len(fields)-2])), nil
}

func withChecksum(body []byte) []byte {
	return fmt.Appendf(nil, "%s%s\"%x\"\n}\n", body, checksumKey, sha256.Sum256(body))
}

func decode(name string, text []byte, v any) error {
	var head struct{ Version int }
	if json.Unmarshal(text, &head) == nil && head.Version > newestFormat {
		return fmt.Errorf("%s has format %d; %w", name, head.Version, ErrNewer)
	}

	end := bytes.LastIndex(text, []byte(checksumKey))
	if end < 0 || !bytes.Equal(withChecksum(text[:end]), text) {
		return &DamageError{name, "it does not match its checksum"}
	}

	if err := json.Unmarshal(text, v); err != nil {
		return &DamageError{name, err.Error()}
	}

	return nil
}

// PutRecord stores a struct as plain JSON. Its format version is 1, unless it has a method Format.
func (r *Repository) PutRecord(ctx context.Context, name string, v any) error {
	text, err := encode(v)
	if err != nil {
		return err
	}
	return r.Put(ctx, name, bytes.NewReader(text))
}

// GetRecord reads what PutRecord stored. The error may be fs.ErrNotExist, ErrNewer or a *DamageError.
func (r *Repository) GetRecord(ctx context.Context, name string, v any) error {
	text, err := r.GetSmall(ctx, name)
	if err != nil {
		return err
	}
	return decode(name, text, v)
}

// GetSmall reads a plain file into memory.
func (r *Repository) GetSmall(ctx context.Context, name string) ([]byte, error) {
	in, err := r.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(io.LimitReader(in, 64<<20))
}

// Damaged reports whether err is a *DamageError.
func Damaged(err error) bool {
	_, is := errors.AsType[*DamageError](err)
	return is
}

// SaveRecord writes a record to a local file. A crash leaves the old file or the new one.
func SaveRecord(path string, v any) error {
	text, err := encode(v)
	if err != nil {
		return err
	}
	return atomicfile.Write(path, text, 0o600)
}

// LoadRecord reads what SaveRecord wrote.
func LoadRecord(path string, v any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return decode(path, text, v)
}
