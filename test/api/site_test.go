// Package api_test drives every route of a real director, by what its description says.
package api_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

func TestMain(m *testing.M) { system.Main(m) }

// siteConfig has a secret wherever one can stand. All its addresses are the lab's.
const siteConfig = `$REDIS=SECRET1
drover {
 api_user 64001 read
 api_group 64002 operate
 api_user 64003 administer
 api_user 64004 operate delegate
 connection_sync {
  interface eth0
  no_key
 }
 webhook dingtalk http://me:SECRET2@192.0.2.13:9/SECRET3?token=SECRET4 SECRET5
}
SSL { password SECRET6 }
bfd_instance router { neighbor_ip 192.0.2.254 }
vrrp_instance VI_1 {
 interface eth0
 virtual_router_id 5
 authentication {
  auth_type PASS
  auth_pass SECRET7 # was: auth_pass SECRET8
 }
 virtual_ipaddress { 192.0.2.110 }
}
virtual_server 192.0.2.100 80 {
 delay_loop 1
 lb_algo rr
 lb_kind DR
 protocol TCP
 real_server 192.0.2.11 80 { TCP_CHECK { connect_timeout 60 } }
 real_server 192.0.2.12 80 { TCP_CHECK { connect_timeout 60 } }
 real_server 192.0.2.13 80 {
  alpha
  REDIS_CHECK { passwd $REDIS }
  MYSQL_CHECK { passwd SECRET9 }
 }
}
`

// An account is a local user with one supplementary group.
type account struct{ uid, group int }

var (
	root     = account{}
	console  = account{64004, 64004}
	stranger = account{64005, 64005}
	roles    = []string{"read", "operate", "administer", "root"}
	accounts = map[string]account{"read": {64001, 64001}, "operate": {64006, 64002}, "administer": {64003, 64003}, "root": root}
)

// A site is a lab with a director.
type site struct {
	*system.Cluster
	t            *testing.T
	file, socket string
	clients      map[account]*http.Client
	*description
}

func newSite(t *testing.T) *site {
	t.Helper()

	s := &site{t: t, file: filepath.Join(t.TempDir(), "keepalived.conf"), clients: map[account]*http.Client{}}
	must.NoError(t, os.WriteFile(s.file, []byte(siteConfig), 0o600))
	s.Cluster = system.NewCluster(t, lab.Config{Keepalived: s.file, Family: lab.V4})
	s.socket = strings.TrimSpace(s.Run("director", "drover api socket"))
	s.description = readDescription(t, s.Run("director", "drover api description"))

	return s
}

func (s *site) client(who account) *http.Client {
	if s.clients[who] == nil {
		dial := func(context.Context, string, string) (net.Conn, error) { return s.dial(who) }
		s.clients[who] = &http.Client{Timeout: 3 * system.Limit, Transport: &http.Transport{DialContext: dial}}
		s.t.Cleanup(s.clients[who].CloseIdleConnections)
	}
	return s.clients[who]
}

// dial connects from a thread that has the account's IDs for that moment.
func (s *site) dial(who account) (c net.Conn, err error) {
	folder, err := os.Open(filepath.Dir(s.socket)) // unlike /run, the test's folder above it is closed
	if err != nil {
		return nil, err
	}
	defer folder.Close()

	become := func(call uintptr, id int) error { // unix.Setresuid would change all threads
		if _, _, errno := unix.RawSyscall(call, 0, uintptr(id), 0); errno != 0 {
			return errno
		}
		return nil
	}

	err = s.Do("director", func() error {
		err := errors.Join(unix.Setgroups([]int{who.group}), become(unix.SYS_SETRESGID, who.uid), become(unix.SYS_SETRESUID, who.uid))
		if err == nil {
			c, err = net.Dial("unix", fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), filepath.Base(s.socket)))
		}
		return errors.Join(err, become(unix.SYS_SETRESUID, 0), become(unix.SYS_SETRESGID, 0), unix.Setgroups(nil))
	})

	return c, err
}
