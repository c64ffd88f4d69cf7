package proxy

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

func TestOwnFaultsAreProblems(t *testing.T) {
	folder := t.TempDir()
	port := freePort(t)
	blocks := fmt.Sprintf(`proxy { buffer_folder %s/none }
		pool app { real_server %s }
		site * { listen %s
			pool app
			buffer_requests
			path /staff { basic_auth Staff %[1]s/users } }
		`, folder, strings.Replace(addressOf(backend(t, "a")), ":", " ", 1), port)

	c, _, err := proxyconf.Parse("f", "drover {\n"+blocks+"}")
	must.NoError(t, err)
	expect(t, "check", strings.Contains(fmt.Sprint(CheckFiles("f", c)), "buffer_folder: stat"), true)

	f := start(t, blocks)
	send := func(path string, size int) int {
		r := must.Get(http.NewRequest(http.MethodPost, "http://"+port+path, strings.NewReader(strings.Repeat("x", size))))
		r.SetBasicAuth("ann", "secret")
		response := must.Get(http.DefaultClient.Do(r))
		response.Body.Close()
		return response.StatusCode
	}

	expect(t, "a form", send("/", 100), http.StatusOK)
	expect(t, "no problem", f.codes(), "ok")
	expect(t, "an upload", send("/", 100<<10), http.StatusInsufficientStorage)
	expect(t, "its problem", strings.Contains(f.codes(), "proxy_buffer_failed"), true)
	expect(t, "a login", send("/staff", 0), http.StatusForbidden)
	expect(t, "its problem", strings.Contains(f.codes(), "proxy_passwords_unread"), true)
	must.NoError(t, os.Mkdir(folder+"/none", 0o700))
	expect(t, "check again", strings.Contains(fmt.Sprint(CheckFiles("f", c)), "buffer_folder"), false)
}
