package directory

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/test/must"
)

func TestFailedServersComeLast(t *testing.T) {
	server := serverWithAnn(t)
	var log, metrics strings.Builder
	d := Open(write(t, server.Settings("server "+server.StartTLS)), slog.New(slog.NewTextHandler(&log, nil)))

	var binds atomic.Int32
	server.Hook(directorytest.Searcher, func() uint16 {
		if binds.Add(1) == 1 {
			return ldap.LDAPResultBusy
		}
		return 0
	})

	for range 2 {
		_, err := d.Find(t.Context(), "ann")
		must.NoError(t, err)
	}

	want := Status{Servers: []Server{{URL: server.LDAPS, Error: "bind as cn=search: Busy (51)"}, {URL: server.StartTLS, Up: true}}}
	equal(t, "status", want, d.Status())
	d.Status().WriteMetrics(&metrics)
	contains(t, "metrics", fmt.Sprintf("up{server=%q} 0\ndrover_console_directory_up{server=%q} 1\n", server.LDAPS, server.StartTLS), metrics.String())

	gone, hangUp := context.WithCancel(t.Context())
	hangUp()
	d.Probe(gone)
	equal(t, "after a client has hung up", want, d.Status())

	d.Probe(t.Context())
	want.Servers[0] = Server{URL: server.LDAPS, Up: true}
	equal(t, "after a probe", want, d.Status())
	equal(t, "logged as down and as up", []int{1, 2}, []int{strings.Count(log.String(), "is down"), strings.Count(log.String(), "is up")})
}

func TestAFrozenServerTimesOut(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts, and no process answers
	must.NoError(t, err)
	defer l.Close()

	for _, scheme := range []string{"ldap://", "ldaps://"} {
		if (&settings{timeout: 10 * time.Millisecond}).withServer(t.Context(), scheme+l.Addr().String(), nil) == nil {
			t.Errorf("%s: no error", scheme)
		}
	}
}

func TestDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const url = "ldaps://127.0.0.1"
		text := fmt.Sprintf("ldap {\nserver %s\nca_file %q\nuser_base dc=a\ngroup read cn=a\n}\n", url, write(t, "")) // fails before it dials
		d := open(t, text)
		wait := func() (seconds int) {
			for ; !d.Due() && seconds < 100; seconds++ {
				time.Sleep(time.Second)
				must.NoError(t, d.Reload())
			}
			d.Probe(t.Context())
			return seconds
		}

		equal(t, "seconds until the first probe", 0, wait())
		equal(t, "while a server is down", 10, wait())
		d.setServer(url, nil)
		equal(t, "while all are up", 60, wait())
		must.NoError(t, os.WriteFile(d.file, []byte(strings.Replace(text, "read", "operate", 1)), 0o600))
		equal(t, "after a change of the file", 1, wait())
	})
}
