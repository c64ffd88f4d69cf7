package privsep

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

var testHelper = Helper[map[string]Rights]{Name: "test-helper", SetUp: func(rights map[string]Rights, h Handlers) {
	Policy{
		UID: Nobody.UID, Rights: func(path string) Rights { return rights[path] },
		Below: func(root, _ string) Rights { return rights[root+"/*"] },
	}.HandleFiles(h)
}}

// withHelper runs a script in a folder of root's. From then on, the test opens files as nobody.
func withHelper(t *testing.T, script string, rights map[string]Rights) {
	need.Root(t)

	t.Chdir(t.TempDir())
	must.Get(exec.Command("sh", "-ec", "chmod 700 .; umask 077; "+script).Output())
	UseFilesOf(must.Get(testHelper.Start(rights)))
	runtime.LockOSThread()
	must.Get(unix.SetfsuidRetUid(Nobody.UID))
	t.Cleanup(func() {
		must.Get(unix.SetfsuidRetUid(0))
		runtime.UnlockOSThread()
		helper.Close()
		helper = nil
		input.Open = os.Open
	})
}

func TestHelperOpensOnlyWhatIsNamed(t *testing.T) {
	withHelper(t, "echo key >key; echo other >other; ln -s $PWD//key link; ln -s loop loop; mkfifo fifo; mkdir folder; echo one >log", map[string]Rights{
		"key": Read, "link": Read, "loop": Read, "fifo": Read, "folder": Read, "missing": Read, "log": Append, "new": Append,
		"own": Write, "folder/own": Write, "/dev/stdin": Append,
	})

	contains(t, must.Get(input.ReadFile("link", 10)), "key")
	contains(t, must.Get(EvalSymlinks("link")), "/key")

	for _, name := range []string{"log", "new", "/dev/stdin"} {
		log := must.Get(OpenFile(name, os.O_WRONLY|os.O_TRUNC, 0o777))
		if name != "/dev/stdin" {
			must.Get(log.WriteString("two\n"))
		}
		log.Close()
	}

	contains(t, fmt.Sprint(must.Get(Stat("log")).Size(), must.Get(Stat("new")).Mode()&^0o040), "8 -rw-------")
	for name, want := range map[string]string{"loop": "too many levels", "fifo": "expected a regular file", "folder": "is a directory", "missing": "open missing: no such file"} {
		contains(t, second(ReadFile(name)), want)
	}

	contains(t, second(Stat("folder")), "is a directory")

	for i, err := range []error{
		second(ReadFile("other")), second(ReadFile("log")), second(Stat("other")), second(EvalSymlinks("other")), second(OpenFile("key", os.O_RDWR, 0)),
		WriteFile("key", nil), Remove("key"), Remove("own"), MkdirAll("missing"), Rename("own", "key"), Rename("key", "own"), Rename("own", "folder/own"),
		second(must.Get(OpenRoot(".", false)).Open("key")),
	} {
		contains(t, fmt.Sprint(i, err), ErrNotNamed.Error())
	}
}

func TestHelperFollowsNoLinkOfItsParent(t *testing.T) {
	withHelper(t, `echo key >key; ln -s key log; ln -s . up; ln -s log chain; chown -h 65534 log up
		mkdir -m 1777 tmp; ln -s ../key tmp/theirs; ln -s ../key tmp/ours; ln -s key others; chown -h 1 tmp/theirs others`,
		map[string]Rights{"log": Append, "chain": Read, "up/key": Write | Delete, "up/a/b": Mkdir, "up/*": Read, "tmp/theirs": Read, "tmp/ours": Read, "others": Read})

	for i, err := range []error{
		second(OpenFile("log", os.O_WRONLY, 0)), second(ReadFile("chain")), WriteFile("up/key", nil), Remove("up/key"), MkdirAll("up/a/b"),
		second(must.Get(OpenRoot("up", false)).Open("key")), second(ReadFile("tmp/theirs")),
	} {
		contains(t, fmt.Sprint(i, err), "belongs to user")
	}

	contains(t, string(must.Get(ReadFile("tmp/ours")))+string(must.Get(ReadFile("others"))), "key\nkey\n")
}

func TestStateWithAndWithoutHelper(t *testing.T) {
	use := func() {
		contains(t, errors.Join(MkdirAll("a/b"), MkdirAll("a/b"), WriteFile("a/b/x", []byte("text")), Rename("a/b/x", "a/b/y")), "<nil>")
		must.Get(OpenFile("a/b/x", os.O_RDWR|os.O_CREATE, 0o600)).Close()
		contains(t, fmt.Sprint(string(must.Get(ReadFile("a/b/y"))), must.Get(Stat("a/b/y")).Mode(), must.Get(Stat("a/b/x")).Mode()), "text-rw------- -rw-------")
		contains(t, fmt.Sprint(Remove("a/b/y"), Remove("a/b/y")), "<nil> remove a/b/y: no such file")
	}

	t.Chdir(t.TempDir())
	use()
	withHelper(t, "", map[string]Rights{"a/b": Mkdir, "a/b/x": Write, "a/b/y": Read | Write | Delete})
	use()
}

func TestHelperStaysBelowRoot(t *testing.T) {
	withHelper(t, "chmod 755 .; mkdir www; mkdir -m 755 open; echo page | tee www/a.html open/a.html >key; ln -s ../key www/out",
		map[string]Rights{"www/*": Read, "open/*": Read, "www/gone/*": Read})
	open := func(folder, name string) (*os.File, error) {
		root := must.Get(OpenRoot(folder, false))
		defer root.Close()
		return root.Open(name)
	}

	for _, folder := range []string{"www", "open"} {
		f := must.Get(open(folder, "a.html"))
		contains(t, must.Get(f.Stat()).Name()+" "+string(must.Get(io.ReadAll(f))), "a.html page")
		f.Close()
	}

	for name, want := range map[string]string{"out": "escapes", "../key": "no such file", ".": "is a directory", "b": "no such file"} {
		contains(t, second(open("www", name)), want)
	}

	contains(t, errors.Is(second(open("www/gone", "a.html")), unix.EIO), "true")
	helper.Close()
	contains(t, errors.Is(second(open("www", "a.html")), unix.EIO), "true")
}
