package trackfile

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestRead(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "value")
	if got, err := Read(path); got != (Value{}) || err != nil {
		t.Errorf("a missing file: %+v, %v", got, err)
	}

	for text, want := range map[string]int{
		"1\n1\n": 1, "1 new kernel\n": 1, "1.0": 1, " \n-20\r\n": -20, "+3": 3, "0x1f": 31, "010": 8, "09": 0, "0b1": 0, "1_0": 1, "down": 0, "": 0,
	} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		if got, err := Read(path); got != (Value{Number: want, Empty: text == ""}) || err != nil {
			t.Errorf("%q: %+v, %v; want %d", text, got, err, want)
		}
	}
}

func TestDoubt(t *testing.T) {
	t.Parallel()

	path := filepath.Join(t.TempDir(), "value")
	for text, want := range map[string]string{
		"–7\n":       path + " counts as 0: U+2013 (–) is a long dash: type - instead",
		"1０":         path + " counts as 1: U+FF10 (０) is a full-width character: type 0 instead",
		"\u200b1":    path + " counts as 0: U+200B is a zero-width space: delete it",
		"1 – “down”": "",
	} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		if got, err := Read(path); got.Doubt != want || err != nil {
			t.Errorf("%q: %+v, %v; want %q", text, got, err, want)
		}
	}
}

// TestWatch: writing to the target of a link is reported under the link's path.
func TestWatch(t *testing.T) {
	t.Parallel()

	link := filepath.Join(t.TempDir(), "link")
	target := filepath.Join(t.TempDir(), "target")
	write := func() {
		must.NoError(t, os.WriteFile(target, nil, 0o600))
	}
	write()
	must.NoError(t, os.Symlink(target, link))

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	got := ""
	ended := make(chan error)
	go func() {
		ended <- Watch(ctx, []string{link}, func(path string) {
			got = path
			cancel()
		})
	}()

	for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
		write()
	}

	if err := <-ended; err != nil || got != link {
		t.Errorf("reported %q and %v, want %s", got, err, link)
	}
}
