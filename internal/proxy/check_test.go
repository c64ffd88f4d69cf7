package proxy

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/test/need"
)

func TestCheckFilesNamesEveryBadFile(t *testing.T) {
	c, _, err := proxyconf.Parse("f", `drover {
		site a {
			status 200 /nowhere/a.html
			path /b { status 200 /nowhere/b.html }
			path /c { status 200 /nowhere/b.html }
		}
		site d { certificate /nowhere/d.pem }
		site e { certificate /nowhere/e.pem }
		site f { certificate /nowhere/e.pem }
	}`)
	if err != nil {
		t.Fatal(err)
	}

	var lines []int
	for _, f := range CheckFiles("f", c) {
		lines = append(lines, f.At.Line)
	}

	if want := []int{2, 4, 7, 8}; !slices.Equal(lines, want) {
		t.Errorf("got errors in lines %v, want %v", lines, want)
	}
}

func TestCheckWithoutRoot(t *testing.T) {
	need.Root(t) // to give a link to another user

	dir := t.TempDir()
	t.Setenv("NOTIFY_SOCKET", dir+"/notify")

	c, _, err := proxyconf.Parse("f", fmt.Sprintf("drover { site * { files %s/ours\npath /a { files %[1]s/theirs }\npath /b { files %[1]s/gone } } }", dir))
	if err := errors.Join(err, os.WriteFile(dir+"/notify", nil, 0o644),
		os.Symlink(".", dir+"/ours"), os.Symlink(".", dir+"/theirs"), os.Lchown(dir+"/theirs", privsep.Nobody.UID, -1)); err != nil {
		t.Fatal(err)
	}

	got := strings.ReplaceAll(fmt.Sprint(CheckWithoutRoot("f", c)), "f:1: a proxy that root starts may be unable to use "+dir, "")
	expect(t, "the notes", got, "[/notify: open it to all users, or add --user root "+
		"/theirs: the link theirs belongs to user 65534: if it is right, run chown -h root on it]")
}
