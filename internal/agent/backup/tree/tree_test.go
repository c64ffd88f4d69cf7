package tree

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/need"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

// A series backs up one folder again and again, and unpacks each archive over the last.
type series struct {
	*testing.T
	folder, root string
	base         Base
}

func newSeries(t *testing.T) *series {
	s := &series{T: t, folder: t.TempDir() + "/w\\n*[\xd6\xd0", root: t.TempDir()}
	s.must(os.Mkdir(s.folder, 0o755))
	return s
}

func (s *series) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// sh runs a script that must print nothing. $0 is the unpacked folder.
func (s *series) sh(script string) {
	s.Helper()
	cmd := exec.Command("bash", "-ec", script, s.root+s.folder)
	cmd.Dir = s.folder
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		s.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// backUp passes the number of bytes that tar has written to meanwhile, which may be nil.
func (s *series) backUp(meanwhile tool.Counter) Packed {
	s.Helper()

	var archive bytes.Buffer
	job := Job{Folders: []string{s.folder}, Base: s.base, Memory: s.TempDir(), Begin: func(int64) tool.Counter { return nil }}
	p, err := job.Pack(s.Context(), io.MultiWriter(&archive, meanwhile))
	if errors.Is(err, ErrRenamed) && meanwhile != nil {
		s.base = s.base.Forget()
		return s.backUp(nil)
	}

	s.must(err)
	s.base, err = LoadBase(job.Memory)
	s.must(err)
	s.must(Unpack(s.Context(), &archive, s.root, s.folder))
	s.must(s.base.manifest.SetAttributes(s.Context(), s.root, s.folder))
	s.must(s.base.manifest.Compare(s.Context(), s.root, s.folder, nil))

	return p
}

func (s *series) step(script string) {
	s.Helper()
	need.Programs(s, "rsync")

	s.Log(script)
	s.sh(script)
	s.backUp(nil)
	s.sh(`rsync -aHAXnci --delete ./ "$0"`)
}

func TestOddFiles(t *testing.T) {
	need.Root(t) // to give files to another user
	need.Programs(t, "setfacl")

	s := newSeries(t)
	s.step(`mkdir d e; echo > $'new\nline'; echo > $'\xd6\xd0%41'; echo > ./-rf; mkfifo pipe; ln -s $'/\xff' link; ln -s ../up d/up; echo x > d/f; ln d/f e/hard
		truncate -s 5M sparse; echo end >> sparse; chown 33:34 d/f; setfacl -m u:35:r d/f; chmod 4750 d/f; setfacl -d -m u:36:rwx d; touch -d 1960-01-01 early`)
	s.sh(`test $(stat -c %b "$0/sparse") -lt 100`)
	s.step(`mv d x; mv e d; mv x e`)
	s.step(`mv d moved`)
	s.step(`echo > e/plain; setfacl -b e/plain; rm link; mkdir link; rm -r moved; ln -s e moved`)
	s.step(`setfacl -k e`)
}

func TestRandomChanges(t *testing.T) {
	changes := []string{"mkdir -p $a/$b", "mkdir -p $a; echo $RANDOM > $a/f", "echo $RANDOM >> $a", "mv -T $a $b", "rm -r $a", "ln $a $b", "ln $a/f $b/g", "ln -s none $a", "chmod 700 $a"}
	s := newSeries(t)
	r := rand.New(rand.NewPCG(1, 1))
	path := func() string { return fmt.Sprintf("%d/%d", r.IntN(4), r.IntN(3))[:1+2*r.IntN(2)] }
	for range 30 {
		script := ""
		for range 8 {
			script += fmt.Sprintf("a=%s b=%s; { %s; } 2>/dev/null || true\n",
				path(), path(), changes[r.IntN(len(changes))])
		}
		s.step(script)
	}
}

func TestClockSetBack(t *testing.T) {
	s := newSeries(t)
	s.step("mkdir d; echo old > d/f")
	s.base.snapshot.head = "GNU tar-1.34-2\n4000000000\x000\x00"
	s.base.snapshot.started = 4e18
	s.step("echo new > d/f; echo new > g")
}

func TestChangesWhileTarReads(t *testing.T) {
	for script, want := range map[string]string{
		"truncate -s 2M a; rm -r b e z; echo longer > c": "/a: File shrank",
		"rm b; mkdir b; touch b/f":                       "",
		"rm e; mkdir e; touch e/f":                       "",
		"rm -r z; touch z":                               "",
	} {
		s := newSeries(t)
		s.step("mkdir z; echo old | tee b c > z/f")
		s.sh("head -c 4M /dev/urandom > a; echo new | tee b c e > z/f")

		var written int64
		p := s.backUp(func(n int64) {
			written += n
			if written > 1<<20 && written-n <= 1<<20 {
				s.sh(script)
			}
		})
		if !strings.Contains(fmt.Sprint(p.Changed), want) || p.Failed != nil {
			t.Errorf("%s: changed: %q, failed: %q; want %q and no failure", script, p.Changed, p.Failed, want)
		}

		s.step("true")
	}
}

func TestListingOverOneMiB(t *testing.T) {
	s := newSeries(t)
	s.sh("touch 0")
	for i := range 4300 {
		s.must(os.Link(s.folder+"/0", fmt.Sprintf("%s/%0250d", s.folder, i)))
	}
	s.backUp(nil)
}

func TestCompareFinds(t *testing.T) {
	need.Root(t) // to give files to another user
	need.Programs(t, "setfacl")

	for script, want := range map[string]string{
		"echo b > f": "other content", "rm f": "is missing", "touch g": "not in the backup", "chmod o+w f": "has mode",
		"chown 33 f": "another owner", "ln -sf g l": "points elsewhere", "setfacl -x u:33 f": "lost the attribute",
	} {
		s := newSeries(t)
		s.sh("echo a > f; chmod 644 f; ln -s f l; setfacl -m u:33:r f")
		m := s.backUp(nil).Manifest
		s.sh(`cd "$0"; ` + script)
		if err := m.Compare(t.Context(), s.root, s.folder, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}
