// Package console serves the cluster's monitor to browsers over HTTPS. It logs users in, and passes
// their requests on to the director, which decides what each role may do. See
// docs/design/privileges.md#the-console.
package console

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy"
)

// Options configure a console.
type Options struct {
	Name      string // of this machine, as the login page shows it
	State     string // the folder for accounts, audit and the self-signed certificate
	Director  string // the director's socket
	Cert, Key string // PEM files that replace the self-signed certificate once they exist
	Logins    string // the file that names a directory, once it exists
	OnVIPs    bool   // also answer on the VIPs of VRRP, BGP and the services
	Log       *slog.Logger
	// Proxies, unless nil, finds the layer-7 proxies of this machine.
	Proxies func() []*proxy.Client
}

// A Console is the web server of one director.
type Console struct {
	options       Options
	now           func() time.Time
	shell         net.Listener
	director      *http.Transport
	certificate   *certificate
	connections   *connections
	vips          atomic.Pointer[[]netip.Addr]
	serviceVIPs   atomic.Pointer[serviceVIPs]
	vipsExplained sync.Once

	store    *store
	link     *link
	codeUsed atomic.Bool // a login has used up a code since the accounts were last synced
	sessions sessions
	setup    setup

	cost             cost
	strangers, known *lane
	limits           limits
	requests         quota // to the director, by user
	failures         atomic.Uint64

	directory          *directory.Directory
	lookups, lookupsOf quota // logins that wait for it: by kind of client, and by client

	done, refused audit.Log
}

// Open loads a console's state folder. No other console can use the folder until Serve returns.
func Open(o Options) (*Console, error) {
	if err := ownFolder(o.State); err != nil {
		return nil, err
	}

	shell, err := control.Listen(shellSocket(o.State))
	if errors.Is(err, control.ErrRunning) {
		return nil, fmt.Errorf("another console is already using %s", o.State)
	}
	if err != nil {
		return nil, err
	}

	c := &Console{
		options:     o,
		now:         time.Now,
		shell:       shell,
		director:    transport(o.Director),
		certificate: &certificate{Options: o},
		cost:        defaultCost,
		strangers:   newLane(),
		known:       newLane(),
		requests:    quota{each: requestsPerUser},
		connections: newConnections(),
		directory:   directory.Open(o.Logins, o.Log),
		lookups:     quota{each: 4 * laneLength},
		lookupsOf:   quota{each: laneShare},
		link:        newLink(o.Director),
		done:        audit.Log{Path: filepath.Join(o.State, "audit.jsonl")},
		refused:     audit.Log{Path: filepath.Join(o.State, "refused.jsonl")},
	}

	c.store, err = openStore(filepath.Join(o.State, "accounts.json"))
	if err == nil {
		err = c.certificate.refresh(c.now())
	}
	if err != nil {
		return nil, errors.Join(err, shell.Close())
	}

	c.sessions.load(filepath.Join(o.State, "sessions.json"), o.Log)
	return c, nil
}

// ownFolder creates the folder if needed, and returns an error if another user owns it. A console that root starts
// there would leave files that the folder's owner can't read.
func ownFolder(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}

	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid() {
		return fmt.Errorf("%s belongs to another user: use systemctl start drover-console, or another --state", path)
	}

	return nil
}
