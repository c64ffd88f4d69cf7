//go:build bench

package files

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/files"
)

func TestMain(m *testing.M) { files.Main(m) }

var cases = []string{"one 4 KB file", "10,000 files", "delete them"}

// A contender syncs one folder from the first server to the two others.
type contender struct {
	name, folder string
	lua, ssh     string           // lsyncd's settings, and more options for its ssh
	cases        int              // how many of the cases it runs
	took         [3]rounds.Values // milliseconds, for each case
	local        [3]rounds.Values // the part of that in which the origin wrote or deleted
}

func TestBeside(t *testing.T) {
	options, err := rounds.FromEnvironment(5)
	if err != nil {
		t.Fatal(err)
	}

	c := files.New(t, 3, "max_delete 100%")
	c.Start()

	all := []*contender{{name: "drover", folder: "site", cases: len(cases)}}
	for _, l := range []*contender{
		{name: "lsyncd, defaults", folder: "defaults"},
		{name: "lsyncd, delay=1", folder: "one", lua: "delay=1,"},
		{name: "lsyncd, delay=0", folder: "zero", lua: "delay=0,"},
		{name: "lsyncd, delay=0, ControlMaster", folder: "kept", lua: "delay=0,", ssh: "-o ControlMaster=auto -o ControlPersist=yes -o ControlPath=" + c.Folder + "/%h"},
	} {
		for i, upTo := range []string{"one: ", "many: ", "delete: "} {
			if options.Chosen(upTo + l.name) {
				l.cases = i + 1
			}
		}

		if l.cases > 0 {
			l.startLsyncd(t, c)
			all = append(all, l)
		}
	}

	for round := range options.Rounds {
		for i := range all {
			x := all[(i+round)%len(all)]
			x.round(c, round, options.Scale(10000))
			t.Logf("%s: %.0f ms", x.name, x.took)
		}
	}

	table := rounds.Table{Title: "From the first change until two receivers have it", Columns: []string{"case", "program", "ms", "of it on the origin", "drover / it"}}
	for i, name := range cases {
		for _, x := range all {
			if x.took[i] == nil {
				continue
			}
			table.Row(map[string]any{"case": name, "program": x.name, "ms": x.took[i]},
				name, x.name, x.took[i].Text(0), x.local[i].Text(0), all[0].took[i].Over(x.took[i]).Text(3))
		}
	}

	table.Note("By default lsyncd collects events for 15 s, or until it has 1,000. It logs in again for each batch, unless ssh has a ControlMaster.")
	table.Note("Drover moves deleted files to its trash, and unlinks them when they expire.")
	c.Must(table.Print(os.Stdout))
}

func (x *contender) startLsyncd(t *testing.T, c *files.Cluster) {
	origin := c.Servers[0]
	config := ""
	origin.Run("mkdir " + x.folder + "; touch " + x.folder + "/ready")

	for _, s := range c.Servers[1:] {
		config += fmt.Sprintf("sync{default.rsync, source=%q, target=%q, %s rsync={archive=true, rsh=%q}}\n",
			filepath.Join(origin.Home, x.folder), s.Addr.String()+":"+filepath.Join(s.Home, x.folder), x.lua, "ssh -F "+c.Login.Config+" "+x.ssh)
	}

	file := filepath.Join(c.Folder, x.folder+".lua")
	c.Must(os.WriteFile(file, []byte(config), 0o644))
	lsyncd := exec.Command("lsyncd", "-nodaemon", "-log", "scarce", file)
	lsyncd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Setsid: true} // its children end with it
	c.Must(origin.Start(lsyncd))
	t.Cleanup(func() {
		_ = lsyncd.Process.Kill()
		_ = lsyncd.Wait()
	})

	x.await(c, []string{"ready"}, 0)
}

func (x *contender) round(c *files.Cluster, round, count int) {
	content := make([]byte, 4096)
	top := filepath.Join(c.Servers[0].Home, x.folder)
	write := func(names ...string) {
		for _, name := range names {
			_, _ = rand.Read(content)
			c.Must(os.MkdirAll(filepath.Dir(filepath.Join(top, name)), 0o755))
			c.Must(os.WriteFile(filepath.Join(top, name), content, 0o644))
		}
	}

	tree := fmt.Sprint("tree", round)
	many := make([]string, count)
	for i := range many {
		many[i] = fmt.Sprintf("%s/%d/%d", tree, i/100, i)
	}

	for i, step := range []struct {
		change func(...string)
		names  []string
		size   int64
	}{
		{write, []string{fmt.Sprint("page", round)}, int64(len(content))},
		{write, many, int64(len(content))},
		{func(...string) { c.Must(os.RemoveAll(filepath.Join(top, tree))) }, []string{tree}, gone},
	} {
		if i == x.cases {
			return
		}

		time.Sleep(1500 * time.Millisecond) // what is left of the last case ends
		begin := time.Now()
		step.change(step.names...)
		x.local[i] = append(x.local[i], time.Since(begin).Seconds()*1000)
		x.await(c, step.names, step.size)
		x.took[i] = append(x.took[i], time.Since(begin).Seconds()*1000)
	}
}

const gone = -1

// await waits until each name has a size on each receiver.
func (x *contender) await(c *files.Cluster, names []string, size int64) {
	begin := time.Now()
	for _, s := range c.Servers[1:] {
		for _, name := range names {
			for ; ; time.Sleep(time.Millisecond) {
				info, err := os.Lstat(filepath.Join(s.Home, x.folder, name))
				if err == nil && info.Size() == size || err != nil && size == gone {
					break
				}
				if time.Since(begin) > 3*time.Minute {
					c.Must(fmt.Errorf("%s: the change of %s does not reach %s", x.name, name, s.Name))
				}
			}
		}
	}
}
