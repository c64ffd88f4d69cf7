package syntax

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/must"
)

// folderOf makes a folder with files. A name that ends with a slash is a folder, a text that begins
// with "-> " is where a link leads to.
func folderOf(t *testing.T, files map[string]string) string {
	t.Helper()

	folder := t.TempDir()
	for name, text := range files {
		path := filepath.Join(folder, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		if to, link := strings.CutPrefix(text, "-> "); link {
			err = os.Symlink(to, path)
		} else if strings.HasSuffix(name, "/") {
			err = os.MkdirAll(path, 0o755)
		} else if err == nil {
			err = os.WriteFile(path, []byte(text), 0o644)
		}

		must.NoError(t, err)
	}

	return folder
}

// TestIncludeNoFile: including something that is not a regular file yields one error without blocking, and the rest is
// read.
func TestIncludeNoFile(t *testing.T) {
	t.Parallel()

	folder := folderOf(t, map[string]string{
		"rest": "rest\n", "some/a.conf": "a\n", "some/more/": "", "empty/": "", "nowhere": "-> gone", "zero": "-> /dev/zero",
		"self": "include self\n", "link": "-> other", "other": "include ./link\n",
	})

	must.NoError(t, unix.Mkfifo(filepath.Join(folder, "fifo"), 0o600))

	for _, c := range []struct{ include, want, read string }{
		{"include fifo", "error: include: DIR/fifo is a FIFO: expected a file", ""},
		{"include zero", "error: include: DIR/zero is a device: expected a file", ""},
		{"include some", "error: include: DIR/some is a folder: expected a file", ""},
		{"include nowhere", "error: include: DIR/nowhere: no such file or directory", ""},
		{"include self", "error: include: DIR/self includes itself: this line is ignored", ""},
		{"include other", "error: include: DIR/link includes itself: this line is ignored", ""},
		{"include gone.conf", "missing: include: no file is named gone.conf: create it, or remove the line that includes it", ""},
		{"include {rest,gone}", "missing: include: no file is named gone: create it, or remove the line that includes it", "rest "},
		{"include gone/*.conf", "missing: include: DIR/gone: no such file or directory: create the folder of gone/*.conf", ""},
		{"include empty/*.conf", "", ""},
		{"includem empty/*.conf", "error: includem: no file is named empty/*.conf", ""},
		{"include some/*", "", "a "},
	} {
		t.Run(c.include, func(t *testing.T) {
			t.Parallel()

			main := filepath.Join(folder, strings.NewReplacer("/", "-", " ", "-").Replace(c.include)+".main")
			must.NoError(t, os.WriteFile(main, []byte(c.include+"\ninclude rest\n"), 0o644))

			statements, findings := readSoon(t, main)
			var said, read string
			for _, f := range findings {
				severity := map[Severity]string{Warning: "warning", Error: "error"}[f.Severity]
				if f.Missing {
					severity = "missing"
				}
				said += fmt.Sprintf("%s: %s: %s", severity, f.Keyword, strings.ReplaceAll(f.Reason, folder, "DIR"))
			}

			for i := range statements {
				read += statements[i].Text + " "
			}

			if diff := cmp.Diff(c.want, said); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.read+"rest ", read); diff != "" {
				t.Errorf("statements (-want +got):\n%s", diff)
			}
		})
	}
}

// readSoon reads a file, and fails the test if that blocks.
func readSoon(t *testing.T, file string) (statements []Statement, findings []Finding) {
	t.Helper()

	done := make(chan error, 1)
	go func() {
		var err error
		statements, findings, err = Read(file, Options{})
		done <- err
	}()

	select {
	case err := <-done:
		must.NoError(t, err)
	case <-time.After(30 * time.Second):
		t.Fatal("it is still being read")
	}

	return statements, findings
}

// TestIncludeEachOther: reading must end when many files all include each other, although the number of paths explodes.
func TestIncludeEachOther(t *testing.T) {
	t.Parallel()

	files := map[string]string{}
	for i := range 30 {
		files[fmt.Sprintf("%02d.conf", i)] = "x\ninclude *.conf\n"
	}

	folder := folderOf(t, files)
	_, _, err := Read(filepath.Join(folder, "00.conf"), Options{})
	want := "include: files include each other endlessly: include each of them once"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %q", err, want)
	}
}

// TestReadPipe: the first file may be a pipe, as drover config check -f /dev/stdin has it, but one with an end.
func TestReadPipe(t *testing.T) {
	t.Parallel()

	r, w, err := os.Pipe()
	must.NoError(t, err)
	defer r.Close()

	if _, err := w.WriteString("a 1\n"); err != nil {
		t.Fatal(err)
	}

	must.NoError(t, w.Close())
	statements, _ := readSoon(t, fmt.Sprintf("/proc/self/fd/%d", r.Fd()))
	if diff := cmp.Diff("1: a 1\n", dump(statements, 0)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if _, _, err := Read("/dev/zero", Options{}); err == nil || err.Error() != "/dev/zero: too large: expected at most 32 MiB" {
		t.Errorf("/dev/zero: %v", err)
	}
}
