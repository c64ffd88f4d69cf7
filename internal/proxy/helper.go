package proxy

import (
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// The helper's calls, besides those for files and checks. An intruder in the proxy can make each of them.
const (
	loadConfig     privsep.Method[privsep.None, loaded]         = "load"
	commitConfig   privsep.Method[privsep.None, privsep.None]   = "commit" // the last one loaded is in effect
	bindPort       privsep.FileMethod[binding]                  = "bind"
	addToAudit     privsep.Method[control.Change, privsep.None] = "audit"
	startSuccessor privsep.Method[privsep.None, int]            = "start successor"
	reapSuccessor  privsep.Method[reaping, string]              = "reap successor"
)

type loaded struct {
	Config   *model.Config
	Warnings []string
}

// HelperSettings are what the proxy tells its helper while it is still root.
type HelperSettings[S any] struct {
	source S
	helperOptions
}

type helperOptions struct {
	socket, state string
	command       []string
	uid           int
	upgrades      bool // the socket is inherited, and may have the ACL of an earlier file
}

// NewHelper returns the process that keeps root for a proxy. It reads the configuration itself,
// with load, and opens or runs only what that names.
func NewHelper[S any](load func(source S) (c *model.Config, warnings []string, err error)) privsep.Helper[HelperSettings[S]] {
	return privsep.Helper[HelperSettings[S]]{Name: "drover-helper", SetUp: func(s HelperSettings[S], calls privsep.Handlers) {
		h := &helper{helperOptions: s.helperOptions}
		h.files = privsep.Policy{UID: s.uid, Rights: h.rights, Below: h.below}

		loadConfig.Handle(calls, func(context.Context, privsep.None, []*os.File) (l loaded, err error) {
			l.Config, l.Warnings, err = load(s.source)
			if err == nil {
				h.mu.Lock()
				defer h.mu.Unlock()
				h.next = namedBy(l.Config)
			}

			return l, err
		})

		h.handle(calls)
	}}
}

type helper struct {
	helperOptions
	files      privsep.Policy
	successors successors

	mu                      sync.Mutex // protects what follows
	previous, current, next named      // requests in progress may still use the previous configuration
	access                  control.Access
}

func (h *helper) handle(calls privsep.Handlers) {
	h.files.HandleFiles(calls)
	checker.HandleChecks(calls, func() (all []checker.Allowed) {
		for _, n := range h.named() {
			all = append(all, n.checks)
		}
		return all
	})

	commitConfig.Handle(calls, h.commit)
	bindPort.Handle(calls, func(_ context.Context, b binding) (*os.File, error) {
		if !slices.ContainsFunc(h.named(), func(n named) bool { return n.ports[b.Address] }) {
			return nil, fmt.Errorf("%v", privsep.ErrNotNamed) // as text, or explainBind would blame the port's number
		}
		return b.open()
	})

	trail := audit.In(h.state)
	trail.Done.Open = h.files.Open
	trail.Refused.Open = h.files.Open
	addToAudit.Handle(calls, func(_ context.Context, c control.Change, _ []*os.File) (privsep.None, error) {
		return privsep.None{}, trail.Add(c)
	})
	startSuccessor.Handle(calls, func(_ context.Context, _ privsep.None, files []*os.File) (int, error) {
		return h.successors.start(h.command, files)
	})
	reapSuccessor.Handle(calls, func(ctx context.Context, r reaping, _ []*os.File) (string, error) {
		return h.successors.reap(ctx, r), nil
	})
}

func (h *helper) named() []named {
	h.mu.Lock()
	defer h.mu.Unlock()
	return []named{h.current, h.next, h.previous}
}

func (h *helper) rights(path string) privsep.Rights {
	rights := h.ownRights(path)
	for _, n := range h.named() {
		rights |= n.files[path]
	}
	return rights
}

func (h *helper) below(root, name string) (rights privsep.Rights) {
	for _, n := range h.named() {
		rights |= n.files[root] & (privsep.Look | privsep.Leave)
		if n.serves(root, name) {
			rights |= privsep.Read
		}
	}

	return rights
}

// commit forgets the oldest configuration. An error comes from setting the control socket's ACL.
func (h *helper) commit(context.Context, privsep.None, []*os.File) (none privsep.None, _ error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.previous = h.current
	h.current = h.next
	go debug.FreeOSMemory() // the helper is idle until the next reload

	socket, err := h.files.Open(h.socket, unix.O_PATH, 0)
	if err != nil {
		return none, fmt.Errorf("%s: %w", h.socket, err)
	}
	defer socket.Close()

	h.access.Socket = fmt.Sprint("/proc/self/fd/", socket.Fd())
	if h.upgrades && len(h.current.grants) == 0 {
		removeACL(h.access.Socket)
	}

	h.upgrades = false
	return none, h.access.Set(h.current.grants)
}
