//go:build lamp

package lamp

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/lamp"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/must"
)

// TestConsole reads the site's data from the BACKUP's console, gives orders there, and cuts the MASTER's power.
func TestConsole(t *testing.T) {
	s := buildSite(t, lamp.Config{
		LAMP: lab.LAMP{Servers: 2, Combined: true}, Name: leftover.Prefix() + "con", Web: lab.Nginx, Program: program, Console: true,
	})
	defer logsOnFailure(t, s)

	console := s.Consoles(t.Context())[1]
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	client.Jar, _ = cookiejar.New(nil)

	setup := fmt.Sprintf(`{"token":%q,"user":"admin","password":"correct horse battery"}`, console.Token)
	answer, err := client.Post(console.URL+"/console/setup", "application/json", strings.NewReader(setup))
	must.NoError(t, err)
	answer.Body.Close()

	shows := func(path, want string) {
		must.NoError(t, lamp.Await(t.Context(), func() error {
			answer, err := client.Get(console.URL + path)
			if err != nil {
				return err
			}
			defer answer.Body.Close()

			if got, _ := io.ReadAll(answer.Body); !strings.Contains(string(got), want) {
				return fmt.Errorf("%s: got %s, want %s in it", path, got, want)
			}

			return nil
		}))
	}

	shows("/v1/files", "/var/www/shop")
	shows("/v1/database", `"primary":"rs1"`)
	shows("/v1/backups", `"last_backup"`)
	shows("/v1/directors", `"answers"`)

	browser := exec.CommandContext(t.Context(), "node", "test/lamp.ts")
	browser.Dir = "../../web"
	browser.Env = append(browser.Environ(), "CONSOLE="+console.URL, "PASSWORD=correct horse battery", "TMPDIR="+t.TempDir())
	if out, err := browser.CombinedOutput(); err != nil {
		t.Errorf("the Data screen: %v\n%s", err, out)
	}

	giveOrders(t, s, console.URL)
	must.NoError(t, s.StopServer(t.Context(), "rs1"))
	shows("/v1/verdict", "director_silent")
}
