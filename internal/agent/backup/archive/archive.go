// Package archive writes and reads the files of a repository: compressed with zstd, optionally
// encrypted with age, and hashed so that damage can be located.
package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A Repository is the storage that holds the backups, with the age keys that encrypt and decrypt its files.
type Repository struct {
	store.Store
	Recipients []age.Recipient // none: new files are not encrypted
	Identity   string          // the path of an age identity file; only reading needs it
}

// ErrNoIdentity says that a file is encrypted and this machine has no key.
var ErrNoIdentity = errors.New("the backup is encrypted: give the age key with --identity FILE")

// Write stores the output of the callback fill, compressed, as name.zst. If the repository has
// public keys, it also encrypts the file and names it name.zst.age.
func (r *Repository) Write(ctx context.Context, name string, fill func(io.Writer) error) (File, error) {
	h := newHasher()
	name = r.fullName(name)
	err := tool.Pipe(
		func(w io.Writer) error { return r.seal(io.MultiWriter(w, h), fill) },
		func(in io.Reader) error { return r.Put(ctx, name, in) })
	return h.file(name), err
}

// WriteSpooled is like Write, but goes through a temporary file in folder, so fill never waits for the network.
func (r *Repository) WriteSpooled(ctx context.Context, name, folder string, fill func(io.Writer) error, upload func(size int64) tool.Counter) (File, error) {
	spool, err := os.CreateTemp(folder, "spool")
	if err != nil {
		return File{}, err
	}
	defer spool.Close()

	if err := os.Remove(spool.Name()); err != nil {
		return File{}, err
	}

	h := newHasher()
	name = r.fullName(name)

	err = tool.Pipe(
		func(w io.Writer) error { return r.seal(w, fill) },
		func(in io.Reader) error {
			_, err := io.Copy(io.MultiWriter(spool, h), in)
			return err
		})
	if err != nil {
		return File{}, err
	}

	return h.file(name), r.Put(ctx, name, io.TeeReader(io.NewSectionReader(spool, 0, h.size), upload(h.size)))
}

// WouldEncrypt reports whether a file is plain, although new files are encrypted.
func (r *Repository) WouldEncrypt(f File) bool {
	return len(r.Recipients) > 0 && !strings.HasSuffix(f.Name, ".age")
}

func (r *Repository) fullName(name string) string {
	if len(r.Recipients) > 0 {
		return name + ".zst.age"
	}
	return name + ".zst"
}

func (r *Repository) seal(w io.Writer, fill func(io.Writer) error) error {
	if len(r.Recipients) == 0 {
		return compress(w, fill)
	}

	encrypted, err := age.Encrypt(w, r.Recipients...)
	if err != nil {
		return err
	}

	if err := compress(encrypted, fill); err != nil {
		return err
	}

	return encrypted.Close()
}

func compress(w io.Writer, fill func(io.Writer) error) error {
	z, err := zstd.NewWriter(w, zstd.WithEncoderConcurrency(2), zstd.WithWindowSize(2<<20))
	if err != nil {
		return err
	}

	if err := fill(z); err != nil {
		z.Close()
		return err
	}

	return z.Close()
}

// Read passes a file's decrypted, decompressed content to the callback use, and reports the stored
// bytes read to count. It checks the hashes last, so don't trust the content until Read returns
// nil. For a damaged file it returns a *DamageError instead of the callback's error.
func (r *Repository) Read(ctx context.Context, f File, count tool.Counter, use func(io.Reader) error) error {
	identities, err := r.identities(f)
	if err != nil {
		return err
	}

	return r.read(ctx, f, count, func(in io.Reader) error {
		if identities != nil {
			if in, err = age.Decrypt(in, identities...); err != nil {
				return fmt.Errorf("the key in %s does not open %s: %w", r.Identity, f.Name, err)
			}
		}

		z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return err
		}
		defer z.Close()

		return use(z)
	})
}

// Check compares a file with its hashes. It needs no key.
func (r *Repository) Check(ctx context.Context, f File, count tool.Counter) error {
	return r.read(ctx, f, count, func(io.Reader) error { return nil })
}

func (r *Repository) read(ctx context.Context, f File, count tool.Counter, use func(io.Reader) error) error {
	stored, err := r.Get(ctx, f.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return &DamageError{f.Name, "it is missing"}
	}
	if err != nil {
		return err
	}
	defer stored.Close()

	h := newHasher()
	in := io.TeeReader(&stickyReader{ctx: ctx, r: stored}, io.MultiWriter(h, count))
	used := use(in)

	if _, err := io.Copy(io.Discard, in); err != nil {
		return fmt.Errorf("read %s: %w", f.Name, err)
	}

	if err := f.compare(h.file(f.Name)); err != nil {
		return err
	}

	return used
}

// A stickyReader repeats its first error, so a broken connection never looks like a short file.
type stickyReader struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (s *stickyReader) Read(p []byte) (n int, _ error) {
	if s.err == nil {
		s.err = s.ctx.Err()
	}
	if s.err == nil {
		n, s.err = s.r.Read(p)
	}

	return n, s.err
}

func (r *Repository) identities(f File) ([]age.Identity, error) {
	if !strings.HasSuffix(f.Name, ".age") {
		return nil, nil
	}
	if r.Identity == "" {
		return nil, ErrNoIdentity
	}

	return ReadIdentities(r.Identity)
}

// ReadIdentities reads the secret keys in a file that age-keygen wrote.
func ReadIdentities(path string) ([]age.Identity, error) {
	text, err := input.ReadKeys(path)
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrNoIdentity, err)
	}

	all, err := age.ParseIdentities(strings.NewReader(string(text)))
	if err != nil { // not wrapped: it may quote the key
		return nil, input.Explain(fmt.Errorf("%s: expected a key as age-keygen writes it", path), string(text))
	}

	return all, nil
}
