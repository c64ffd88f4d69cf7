package store

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) { os.Exit(links.Apart(m, "192.0.2.1")) }

func opened(t *testing.T, c Config) Store {
	t.Helper()
	return openedWith(t, c, defaultTimeouts)
}

func openedWith(t *testing.T, c Config, limits timeouts) Store {
	t.Helper()
	s, err := open(t.Context(), c, limits)
	must.NoError(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func noise(size int64) io.Reader { return io.LimitReader(rand.NewChaCha8([32]byte{}), size) }

func has(t *testing.T, s Store, name string, want io.Reader) {
	t.Helper()

	r, err := s.Get(t.Context(), name)
	must.NoError(t, err)
	defer r.Close()

	got, wanted := sha256.New(), sha256.New()
	n, err := io.Copy(got, r)
	must.NoError(t, err)

	size, _ := io.Copy(wanted, want)
	if !bytes.Equal(got.Sum(nil), wanted.Sum(nil)) {
		t.Errorf("%s has %d bytes that are not the %d that were put", name, n, size)
	}
}

func lists(t *testing.T, s Store, folder string, want ...File) {
	t.Helper()
	got, err := s.List(t.Context(), folder)
	must.NoError(t, err)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("list %q (-want +got):\n%s", folder, diff)
	}
}

// keepsPromises checks the whole contract of Store on an empty store.
func keepsPromises(t *testing.T, s Store, large int64) {
	ctx := t.Context()
	lists(t, s, "")

	files := []File{{"a/b/a 100% odd+name?", 5}, {"a/empty", 0}, {"ab/large", large}}
	for _, f := range files {
		must.NoError(t, s.Put(ctx, f.Name, strings.NewReader("what was there before")))
		must.NoError(t, s.Put(ctx, f.Name, noise(f.Size)))

		for _, cause := range []error{io.ErrUnexpectedEOF, unix.EIO} {
			if err := s.Put(ctx, f.Name, io.MultiReader(noise(f.Size+1), iotest.ErrReader(cause))); !errors.Is(err, cause) {
				t.Errorf("%s from a source that fails with %q: %v", f.Name, cause, err)
			}
		}

		has(t, s, f.Name, noise(f.Size))
	}

	lists(t, s, "", files...)
	lists(t, s, "a", files[:2]...)
	lists(t, s, "nothing")
	if _, err := s.Get(ctx, "a/nothing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a file that is not there: %v", err)
	}
	if err := s.Put(ctx, "../outside", noise(1)); err == nil {
		t.Error("a name outside the store was taken")
	}

	over, cancel := context.WithCancel(ctx)
	cancel()
	if got, err := s.List(over, ""); err == nil {
		t.Errorf("a listing that was cancelled gives %v, and no error", got)
	}

	for _, f := range append(files, files...) {
		must.NoError(t, s.Remove(ctx, f.Name))
	}

	lists(t, s, "")
}

// keepsFolder is keepsPromises for a store whose folder the test can see, and fill.
func keepsFolder(t *testing.T, c Config) {
	disk := t.TempDir()
	must.NoError(t, unix.Mount("none", disk, "tmpfs", 0, "size=12M"))
	defer unix.Unmount(disk, unix.MNT_DETACH) //nolint:errcheck // TestMain looks for mounts

	c.Path = filepath.Join(disk, "my backups/site")
	s := opened(t, c)
	keepsPromises(t, s, 2*window+17)
	if err := s.Put(t.Context(), "new/large", noise(20<<20)); !errors.Is(err, unix.ENOSPC) {
		t.Errorf("on a full disk: %v", err)
	}
	if left, err := os.ReadDir(c.Path); len(left) > 0 || err != nil {
		t.Errorf("left behind: %v, %v", left, err)
	}

	must.NoError(t, s.Put(t.Context(), "secret", noise(1)))
	if info, err := os.Stat(filepath.Join(c.Path, "secret")); err != nil || info.Mode() != 0o600 {
		t.Errorf("want a file for its owner alone: %v, %v", info, err)
	}
}

func TestFolder(t *testing.T) { keepsFolder(t, Config{}) }

func refused(t *testing.T, c Config, want string) {
	t.Helper()
	_, err := Open(t.Context(), c)
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v, want one line with %q", err, want)
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"/var/backups//site/":               "/var/backups/site",
		"ssh://me@[2001:db8::1]:2222/100%":  "ssh://me@[2001:db8::1]:2222/100%",
		"s3://bucket":                       "s3://bucket/",
		"backups":                           "expected /FOLDER",
		"me@192.0.2.1:/backups":             "expected /FOLDER",
		"ssh://192.0.2.1":                   "expected /FOLDER",
		"ssh://-v/backups":                  "expected /FOLDER",
		"ssh://192.0.2.1:70000/backups":     "expected a port",
		"ssh://me:secret@192.0.2.1/backups": "expected no password",
		"s3://id:secret/x@bucket":           "expected no keys",
	} {
		c, err := Parse(text)
		got := c.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || (err == nil) != (got == want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
