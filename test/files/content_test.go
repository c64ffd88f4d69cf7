package files

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/tier"
)

const oddFiles = `cd site; mkdir -p a/b/c empty $'\xd6\xd0\xce\xc4'
for name in $'new\nline' $'\xd6\xd0\xce\xc4/\xcd\xf8\xd2\xb3.php' '#hash' ';semi' '-rf' ' blank ' '*[?' 'back\slash' '$(id)' $(printf %0255d 1); do
	echo "$name" > "./$name"
done
: > nothing; mkfifo fifo; ln -s a/b link; ln -s /nowhere dangling; chown -h 33:33 link
echo linked > a/one; ln a/one a/b/two; ln a/one three
echo owned > owned; chown 33:44 owned; chmod 4750 owned; touch -d 1969-07-20 owned
truncate -s 30M sparse; echo middle >> sparse; truncate -s 60M sparse
echo acl > acl; setfacl -m u:33:rw acl; setfacl -dm g:44:rx a/b; setfattr -n user.colour -v 0x00ff0a acl a`

// Each step must arrive by itself, without drover files sync.
func TestNothingIsLost(t *testing.T) {
	for _, name := range []string{"one way", "merging", "work folder on another disk"} {
		t.Run(name, func(t *testing.T) {
			c, rs1, rs2 := pair(t, "max_delete 100%", "allow_setuid 33", "merge "+strconv.FormatBool(name == "merging"))
			if strings.HasPrefix(name, "work") {
				rs2.Run("mkdir state")
				c.disk(rs2.Home+"/state", "16m")
			}

			c.Start()
			rs1.Run(oddFiles)
			c.Same()
			rs2.Run("test $(du -k site/sparse | cut -f1) -lt 200")

			for _, step := range []string{
				"rm sparse; echo more >> three; setfacl -b acl; setfattr -x user.colour a; chmod 700 empty",
				"ln acl 0-first; chmod 600 a/b/two; ln -sfn empty link",
				"rm nothing; mkdir nothing; echo x > nothing/x; rm -r a/b; echo file > a/b",
				"mv a renamed; echo new > renamed/new; rm link; mkdir link; echo y > link/y",
				"echo later > renamed/later",
			} {
				want := rs1.Run("cd site; " + step + "; find . -printf '%p %y %m\n' | sort")
				c.Same()
				if got := rs2.Run("cd site; find . -printf '%p %y %m\n' | sort"); got != want {
					t.Fatalf("after %s:\n%s\nwant:\n%s", step, got, want)
				}
			}

			rs1.Run("drover files diff", "rs2 is the same as rs1")
		})
	}
}

func TestChangesThatKeepSizeAndTime(t *testing.T) {
	c, rs1, rs2 := pair(t)
	c.Start()
	write := func(text string) { rs1.Run("echo " + text + " > site/page; touch -d 2020-01-01 site/page site") }
	for _, text := range []string{"one", "two", "six"} {
		write("???")
		write(text)
		c.Same()
	}
	rs1.away(func() { write("ten") })
	c.Same()

	rs1.Run("ln site/page site/twin")
	c.Same()
	rs1.Run("cp -p site/twin copy; mv copy site/twin")
	rs2.Await("test ! site/page -ef site/twin")
}

func TestFileThatStaysOpen(t *testing.T) {
	c, rs1, rs2 := pair(t)
	c.Start()
	f, err := os.Create(rs1.Site + "/log")
	c.Must(err)
	defer f.Close()

	go func() {
		for _, err := f.WriteString("first\n"); err == nil; _, err = f.WriteString("line\n") {
			time.Sleep(3 * time.Millisecond)
		}
	}()

	rs2.Await("head -1 site/log", "first")
}

func TestSlowRenamesAndSwaps(t *testing.T) {
	tier.Slow(t)

	c, rs1, rs2 := pair(t)
	rs1.fill("site/big/inner", 200)
	rs1.Run("head -c 5M /dev/urandom > site/big/video")
	c.Start()
	c.Same()

	before := rs1.Status().Servers[0].Sent

	for _, step := range []string{
		"mv site/big site/docs",
		"cp -a site/docs new; echo restored > new/inner/1; rm new/inner/2; mv site/docs old; mv new site/docs",
		"echo watched > site/docs/inner/3; echo outside > old/inner/4",
		"cp -a site new; echo restored > new/docs/inner/5; mv site older; mv new site",
		"echo watched > site/docs/inner/6; echo changed | dd of=site/docs/video seek=99 conv=notrunc",
	} {
		rs1.frozen(func() { rs1.Run(step) }) // on a busy machine, the guard could pause between two mv
		c.Same()
	}

	for _, folder := range []string{"site/docs", "site"} { // as drover backup restore does it
		rs1.Run("rm -rf new; cp -a " + folder + " new; echo restored > new/page")
		c.Must(unix.Renameat2(unix.AT_FDCWD, rs1.Home+"/new", unix.AT_FDCWD, rs1.Home+"/"+folder, unix.RENAME_EXCHANGE))
		c.Same()
		rs1.Run("echo watched >> site/docs/inner/8")
		c.Same()
	}

	if sent := rs1.Status().Servers[0].Sent - before; sent > 1<<20 {
		t.Errorf("sent %d bytes, want far less than the video, which was only renamed and patched", sent)
	}

	rs2.Run("cp -a site new; echo stale > new/docs/inner/7; mv site old; mv -T new site")
	c.Same()
}

func TestOverflow(t *testing.T) {
	c, rs1, _ := pair(t)
	rs1.fill("site", 3)
	c.Start()
	c.Same()

	events, err := strconv.Atoi(strings.TrimSpace(rs1.Run("cat /proc/sys/fs/inotify/max_queued_events")))
	c.Must(err)

	rs1.frozen(func() {
		for i := range 2 * events {
			c.Must(os.Chmod(rs1.Site+"/"+strconv.Itoa(1+i%2), 0o644))
		}
		rs1.Run("mkdir site/unseen; echo x > site/unseen/x; rm site/3")
	})

	c.Same()
	rs1.Run("echo y > site/unseen/y; drover agent logs", "inotify dropped events")
	c.Same()
}

func TestExcludeAndReload(t *testing.T) {
	c, rs1, rs2 := pair(t, "exclude *.tmp /cache")
	rs1.Run("cd site; mkdir -p cache lib/cache; touch .drover-restore-1 a.tmp lib/b.tmp cache/c lib/cache/d log")
	rs2.Run("touch site/own.tmp")
	c.Start()
	rs1.Run("drover files sync")
	rs2.Run("ls site/own.tmp site/lib/cache/d site/log")
	rs2.has(3)

	c.Configure("exclude *.tmp log")
	rs1.Run("drover agent reload")
	rs1.Await("drover files status", "drover.conf differs")
	rs2.Run("drover agent reload")
	rs1.Await("drover files sync")
	rs2.Run("ls site/cache/c site/log")
}
