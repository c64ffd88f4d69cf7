package proxy

import (
	"fmt"
	"os"
	"os/user"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestCheckUnit(t *testing.T) {
	need.Root(t)

	dir := must.Get(os.MkdirTemp("/run", fmt.Sprint("drover-test-", os.Getpid(), "-"))) // The unit hides /tmp.
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	must.Run(t, "sh", "-ec", `cd "$0"; chmod 755 .; mkdir -m 700 closed; ln -s /tmp link
		touch php ours owned roots; chmod 660 php ours roots; chgrp daemon php; chgrp 54321 ours
		chmod 600 owned; chown 54321 owned`, dir)

	account := &user.User{Username: "drover-proxy", Uid: "54321", Gid: "54321"}
	server := func(path string) string { return "pool p { real_server unix:" + path + " }\nsite * { pool p }" }

	for blocks, want := range map[string]string{
		server("/home/app/a.sock"):     "the unit hides /home",
		server(dir + "/link/a.sock"):   "the unit hides /tmp",
		server(dir + "/closed/a.sock"): "open " + dir + "/closed to a group",
		server(dir + "/roots"):         "open " + dir + "/roots to a group",
		server(dir + "/ours"):          "[]",
		server(dir + "/owned"):         "[]",
		server(dir + "/absent"):        "[]",

		"site * { files /srv { php unix:" + dir + "/php } }":          "usermod -aG daemon drover-proxy",
		"site * { status 200\nlisten unix:/run/a.sock }":              "listen in /run/drover-proxy",
		"site * { status 200\nlisten unix:/run/drover-proxy/a.sock }": "[]",
	} {
		c, _, err := proxyconf.Parse("f", "drover {\n"+blocks+"\n}")
		must.NoError(t, err)

		if got := fmt.Sprint(CheckUnit(c, account)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", blocks, got, want)
		}
	}
}
