package served

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pkg/sftp"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func same[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

type client struct {
	*sftp.Client
	folder *Folder
}

func connect(t *testing.T, folder string) client {
	f, err := Open(folder)
	must.NoError(t, err)
	ours, theirs := net.Pipe()
	done := make(chan error)
	go func() { done <- f.Serve(theirs, func(request string) []byte { return []byte("pruned " + request) }) }()

	c, err := sftp.NewClientPipe(ours, ours)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, errors.Join(c.Close(), <-done, f.Close())) })

	return client{c, f}
}

func (c client) write(name, text string) error {
	f, err := c.Create(name)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, text)
	return cmp.Or(err, f.Close())
}

// put stores a file as an agent does.
func (c client) put(name, text string) error {
	defer func() { _ = c.Remove(name + ".partial") }()
	return cmp.Or(c.MkdirAll(path.Dir(name)), c.write(name+".partial", text), c.PosixRename(name+".partial", name))
}

func (c client) read(name string) (string, error) {
	f, err := c.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()

	text, err := io.ReadAll(f)
	return string(text), err
}

func failure[T any](_ T, err error) error { return err }

func refused(t *testing.T, requests map[string]error) {
	t.Helper()
	for name, err := range requests {
		if err == nil {
			t.Errorf("%s: the request was not refused", name)
		}
	}
}

// content returns NAME=TEXT for each file below a folder.
func content(t *testing.T, folder string) string {
	var all []string
	must.NoError(t, fs.WalkDir(os.DirFS(folder), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && name != PolicyName {
			text, _ := os.ReadFile(folder + "/" + name)
			all = append(all, name+"="+string(text))
		}
		return err
	}))

	return strings.Join(all, " ")
}

func TestKeyReachesOnlyItsRepository(t *testing.T) {
	home := t.TempDir()
	must.NoError(t, errors.Join(os.MkdirAll(home+"/site/.ssh", 0o700), os.Mkdir(home+"/site2", 0o700), os.Symlink("../site2", home+"/site/link"),
		os.WriteFile(home+"/site2/f", []byte("other"), 0o600), os.WriteFile(home+"/site/.ssh/f", []byte("key"), 0o600)))
	c := connect(t, home+"/site")
	must.NoError(t, errors.Join(c.put("d/old", "long"), c.write("d/old", "1"), c.Rename("d/old", home+"/site/f"), c.put("d/f", ""), c.RemoveAll("d")))

	for _, at := range []string{home + "/site2", "../site2", "link", ".ssh"} {
		refused(t, map[string]error{
			"read " + at: failure(c.read(at + "/f")), "list " + at: failure(c.ReadDir(at)), "stat " + at: failure(c.Stat(at + "/f")),
			"write " + at: c.write(at+"/f", ""), "remove " + at: c.Remove(at + "/f"), "mkdir " + at: c.Mkdir(at + "/d"),
			"rename to " + at: c.Rename("f", at+"/f"), "rename from " + at: c.Rename(at+"/f", "g"),
		})
	}

	must.NoError(t, c.MkdirAll(strings.Repeat("d/", maxDepth)))
	refused(t, map[string]error{
		"symlink": c.Symlink(home+"/site/f", "g"), "link": c.Link("f", "g"), "setuid": c.Chmod("f", fs.ModeSetuid|0o755), "chown": c.Chown("f", 1, 1),
		"policy": c.write(PolicyName, ""), "prune": failure(c.read(PruneName)), "deep": c.Mkdir(strings.Repeat("d/", maxDepth+1)),
	})

	same(t, content(t, home), "site/.ssh/f=key site/f=1 site2/f=other")
	listed, err := c.ReadDir(".")
	must.NoError(t, err)
	same(t, len(listed), 3)

	room, err := c.StatVFS(".")
	must.NoError(t, err)
	same(t, room.FreeSpace() > 0, true)
}

func TestAppendOnlyKeepsFinishedFiles(t *testing.T) {
	folder := t.TempDir()
	c, other := connect(t, folder), connect(t, folder)
	must.NoError(t, errors.Join(c.put("b/data", "good"), c.put("b/backup.json", "good"), c.put("binlog/log.json", "good")))

	early, err := c.OpenFile("b/data", os.O_WRONLY)
	must.NoError(t, err)
	must.NoError(t, other.folder.SetDays(1))

	held, err := c.Create("b/more.partial")
	must.NoError(t, err)
	must.NoError(t, errors.Join(other.put("b/more", "good"), other.write("b/more.partial", ""), c.Mkdir("d.partial")))

	refused(t, map[string]error{
		"remove": c.Remove("b/data"), "rmdir of a file": c.RemoveDirectory("b/data"), "rmdir": c.RemoveDirectory("b"),
		"open": failure(c.OpenFile("b/data", os.O_WRONLY)), "overwrite": c.write("b/data", ""), "truncate": c.Truncate("b/data", 0),
		"replace": c.put("b/data", "bad"), "replace the entry": c.put("b/backup.json", "bad"), "remove a log": c.Remove("binlog/log.json"),
		"rename away": c.Rename("b/data", "x.partial"), "rename its folder": c.Rename("b", "c"), "rename a new folder": c.Rename("d.partial", "d"),
		"chmod": c.Chmod("b", 0), "backdate": c.Chtimes("b/data", time.Unix(1, 0), time.Unix(1, 0)), "end the policy": c.Remove(PolicyName),
		"a handle from before the policy": failure(early.Write([]byte("bad"))), "a handle from before the rename": failure(held.Write([]byte("bad"))),
	})

	must.NoError(t, errors.Join(early.Close(), held.Close(), c.Remove("b/more.partial"), c.RemoveDirectory("d.partial")))
	same(t, errors.Is(c.Remove("b/missing"), fs.ErrNotExist), true)
	same(t, content(t, folder), "b/backup.json=good b/data=good b/more=good binlog/log.json=good")

	answer, err := c.read(PruneName + "all")
	must.NoError(t, cmp.Or(err, failure(c.Stat(PruneName+"all"))))
	same(t, answer, "pruned all")
	must.NoError(t, errors.Join(other.folder.SetDays(0), c.Remove("b/data")))
}

func TestRewindUndoesWhatAServerWrote(t *testing.T) {
	need.Root(t) // to give files to another user

	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		start := time.Now()
		c := connect(t, folder)
		must.NoError(t, errors.Join(os.Chown(folder, 7, 8), c.folder.SetDays(1), c.write("early.partial", "forged"), c.write("old.partial", "")))
		must.NoError(t, os.Chtimes(folder+"/old.partial", start, start))

		for _, text := range []string{"1", "2", "bad"} {
			for _, name := range []string{"b/verified.json", "binlog/piece", "servers/a"} {
				must.NoError(t, errors.Join(c.put(name, "between checkpoints"), c.put(name, text)))
			}
			time.Sleep(Interval)
		}

		must.NoError(t, errors.Join(c.Remove("binlog/piece"), c.Rename("early.partial", "early")))
		rewound := func(after time.Duration) string {
			into := t.TempDir() + "/new"
			must.NoError(t, c.folder.Rewind(start.Add(after), into))
			same(t, errors.Is(c.folder.Rewind(start, into), fs.ErrExist), true)

			info, err := os.Stat(into)
			must.NoError(t, err)
			same(t, info.Sys().(*syscall.Stat_t).Uid, 7)

			return content(t, into)
		}

		same(t, rewound(Interval-1), "")
		same(t, rewound(Interval), "b/verified.json=1 binlog/piece=1 servers/a=1")
		same(t, rewound(3*Interval), "b/verified.json=bad binlog/piece=bad servers/a=bad")
		same(t, rewound(4*Interval), "b/verified.json=bad early=forged servers/a=bad")
		same(t, strings.Contains(content(t, folder), "between"), false)
		must.NoError(t, c.folder.Forget(start.Add(2*Interval)))
		same(t, rewound(Interval), "")
		same(t, rewound(2*Interval), "b/verified.json=2 binlog/piece=2 servers/a=2")
	})
}

func TestMoreDaysBringNoHistoryBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := connect(t, t.TempDir()).folder
		start := time.Now()
		must.NoError(t, f.SetDays(1))
		time.Sleep(72 * time.Hour)
		must.NoError(t, f.SetDays(30))

		p, err := f.Policy()
		must.NoError(t, err)
		same(t, p.Reach().Sub(start), 48*time.Hour)
	})
}

func TestSessionEndsWhenItsFolderLeaves(t *testing.T) {
	for name, replaced := range map[string]bool{"moved": false, "replaced": true} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir() + "/site"
			must.NoError(t, os.Mkdir(folder, 0o700))
			f := must.Get(Open(folder))
			defer f.Close()

			ours, theirs := net.Pipe()
			done := make(chan error, 1)
			go func() {
				defer theirs.Close() // as the end of the process does
				done <- f.Serve(theirs, nil)
			}()

			c := must.Get(sftp.NewClientPipe(ours, ours))
			defer c.Close()
			must.Get(c.ReadDir(folder))

			must.NoError(t, os.Rename(folder, folder+".old"))
			if replaced {
				must.NoError(t, os.Mkdir(folder, 0o700))
			}

			if _, err := c.ReadDir(folder); err == nil {
				t.Fatal("the session still lists the old folder")
			}
			if err := <-done; err == nil || !strings.Contains(err.Error(), folder) {
				t.Errorf("the session has ended with %v, want an error that names the folder", err)
			}
		})
	}
}
