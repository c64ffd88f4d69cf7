package privsep

import (
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// readBelow returns a file's content, or the error.
func readBelow(folder, name string, outerLinks bool) string {
	root := must.Get(OpenRoot(folder, outerLinks))
	defer root.Close()

	f, err := root.Open(name)
	if err != nil {
		return err.Error()
	}
	defer f.Close()

	return string(must.Get(io.ReadAll(f)))
}

// The user 1 owns www, and has let the user 2 make links in it.
func TestHelperFollowsLinksAsFarAsTheirOwners(t *testing.T) {
	withHelper(t, `chmod 755 .; mkdir www closed roots; mkfifo fifo
		for name in www/a own secret public group closed/public; do echo "is $name" >$name; done
		chmod 644 public closed/public; chmod 604 group; chown 1 www own fifo
		ln -s $PWD/www/a www/inner; ln -s /proc/self/cwd/public www/proc; ln -s ../own www/theirs; ln -s ../secret roots/secret; ln -s ../secret roots/theirs
		for name in own secret public group fifo closed; do ln -s $PWD/$name www/$name; done
		chown -h 65534 www/inner; chown -h 2 www/theirs roots/theirs
		chmod 711 ..`,
		map[string]Rights{"www/*": Read | Leave, "roots/*": Read | Leave, "./www/*": Read, "www/./*": Look})

	const noAccess = "who owns it or its root, has no access"
	for _, row := range []struct {
		root, name string
		outerLinks bool
		want       string
	}{
		{"www", "inner", false, "is www/a"},
		{"www", "own", true, "is own"},
		{"www", "public", true, "is public"},
		{"roots", "secret", true, "is secret"},
		{"www", "own", false, "escapes"},
		{"./www", "own", true, "escapes"},
		{"www/.", "a", true, ErrNotNamed.Error()},
		{"www", "secret", true, "user 1, " + noAccess},
		{"www", "group", true, noAccess},
		{"www", "closed/public", true, noAccess},
		{"www", "theirs", true, "user 2, " + noAccess},
		{"roots", "theirs", true, "user 2, " + noAccess},
		{"www", "proc", true, "permission denied"},
		{"www", "fifo", true, "expected a regular file"},
	} {
		contains(t, fmt.Sprint(row.root, row.name, ": ", readBelow(row.root, row.name, row.outerLinks)), row.want)
	}

	contains(t, fmt.Sprint(must.Get(Find("www/.", "/inner", false)).Name()), "/atrue")
	contains(t, fmt.Sprint(must.Get(Find("www/.", "/own", true)).Regular, must.Get(Find("www/.", "/", false)).Folder), "true true")
	contains(t, second(Find("www/.", "/a/", true)), "not a directory")
	contains(t, second(Find("www/.", "/secret", true)), noAccess)
	contains(t, second(Find("closed", "/public", true)), ErrNotNamed.Error())
}

func TestDialUnix(t *testing.T) {
	need.Root(t)
	folder := t.TempDir()
	for _, name := range []string{"/php", "/roots"} {
		l := must.Get(net.Listen("unix", folder+name))
		t.Cleanup(func() { l.Close() })
	}

	withHelper(t, `chmod 755 .; mv `+folder+`/php `+folder+`/roots .; chmod 660 php; chmod 600 roots; chown 1:1 php; touch dead
		ln -s php link; ln -s php theirs; ln -s roots trap; chown -h 1 theirs trap`,
		map[string]Rights{"php": Connect, "link": Connect, "theirs": Connect, "trap": Connect, "dead": Connect, "roots": Read})
	dial := func(path string) error {
		conn, err := DialUnix(t.Context(), path)
		if err == nil {
			conn.Close()
		}
		return err
	}

	for path, want := range map[string]string{
		"php": "<nil>", "link": "<nil>", "theirs": "<nil>", "trap": "has no access", "roots": ErrNotNamed.Error(), "dead": "connect to dead: connection refused",
	} {
		contains(t, dial(path), want)
	}

	started := helper
	helper = nil
	defer func() { helper = started }()

	contains(t, dial("php"), "for the unit: usermod -aG daemon drover-proxy")
	contains(t, adviceOnSocket("roots"), "give the socket mode 0660, and a group")
	contains(t, adviceOnSocket(folder+"/php"), "enter the socket's folder")
}
