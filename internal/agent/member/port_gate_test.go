package member

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/test/must"
)

// Only a parser answers nonsense with 400.
func TestRootParsesNoRequestOfAStranger(t *testing.T) {
	director, server := oldPair(t, 1) // its token has expired
	_, foreign := oldPair(t, 1)
	joiner := &tls.Config{InsecureSkipVerify: true}

	expect := func(name string, config *tls.Config, want string) {
		t.Helper()

		c, err := tls.Dial("tcp", director.session.Self().Address.String(), config)
		must.NoError(t, err)
		defer c.Close()

		fmt.Fprint(c, "nonsense\r\n\r\n")
		answer, err := http.ReadResponse(bufio.NewReader(c), nil)
		must.NoError(t, err)

		body, _ := io.ReadAll(answer.Body) // net/http's own answer has no length
		if got := fmt.Sprint(answer.StatusCode, " ", string(body)); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}

	as := func(m *member) *tls.Config {
		config, err := m.session.OpenTLS()
		must.NoError(t, err)
		config.InsecureSkipVerify = true
		return config
	}

	expect("a member", as(server), "400")
	expect("no certificate", joiner, `403 {"error":"this token has expired`)

	_, err := director.session.ChangeRosterOffline(func(r *cluster.Roster) error {
		r.Invitations = append(r.Invitations, cluster.Invitation{By: server.session.Self().ID, Expires: time.Now().Add(time.Hour)})
		return nil
	})
	must.NoError(t, err)
	expect("another director's token", joiner, "403")

	_, err = director.session.ChangeRosterOffline(func(r *cluster.Roster) error {
		r.Invitations[0].Expires = time.Now().Add(time.Hour)
		return nil
	})
	must.NoError(t, err)
	expect("while a token is valid", joiner, "400")
	expect("a member of another cluster", as(foreign), `403 {"error":"it is not a member`)
}
