package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// A call is a session that we have opened to another server.
type call struct {
	*codec
	link   *link
	expiry replica.Expiry // the peer's, at the last list
	broken bool           // a read failed, so the session is over; it survives all other errors
}

// greetingTimeout is how long we wait for the first reply of a session.
const greetingTimeout = 2 * time.Minute

var errNoKeys = errors.New("no keys yet: run drover files setup")

func (l *link) dial(ctx context.Context, delivers bool) (*call, error) {
	folder := l.tree.host.State
	key, errKey := remote.ReadKey(filepath.Join(folder, keyFile))
	hostKeys, errHost := remote.Pinned(filepath.Join(folder, hostsFile), l.Name)
	if err := cmp.Or(errKey, errHost); errors.Is(err, fs.ErrNotExist) {
		return nil, errNoKeys
	} else if err != nil {
		return nil, err
	}

	session, err := l.tree.dialer.Open(ctx, l.Address, key, hostKeys)
	switch {
	case errors.Is(err, remote.ErrHostKey):
		return nil, fmt.Errorf("%w: if you know why, run drover files setup again", err)
	case errors.Is(err, remote.ErrDenied):
		return nil, fmt.Errorf("%w for %s: run drover files setup, and check PermitRootLogin and AllowUsers there",
			err, l.Address.User)
	case err != nil:
		return nil, err
	}

	c := &call{codec: newCodec(newReplyReader(session), session), link: l}
	timeout := time.AfterFunc(greetingTimeout, func() { session.Close() })
	_, _ = io.WriteString(session, magic) // as in ask

	r, err := c.roundTrip(greeting{protocol, l.Name, l.tree.Name, l.tree.terms(), delivers})
	if !timeout.Stop() {
		return nil, fmt.Errorf("no answer within %v of the login: its agent hangs, or the login shell waits for input",
			greetingTimeout)
	}

	if c.broken || r.Error != "" {
		c.Close()
		return nil, errors.New(err.Error())
	}

	return c, nil
}

// dialNow opens a session for an operator's command. It logs in even during the pause after a refused login.
func (l *link) dialNow(ctx context.Context) (*call, error) {
	l.tree.dialer.Retry(l.Address)
	return l.dial(ctx, false)
}

func (c *call) roundTrip(message any) (reply, error) {
	_ = c.send(message) // if the session has ended, the read returns the reason
	return c.await()
}

// await reads the peer's next reply, and stores the status that comes with it. If the status has a
// newer claim about which server is the tree's origin, this server adopts that claim.
func (c *call) await() (r reply, err error) {
	if err := c.receive(&r); err != nil {
		c.broken = true
		return r, err
	}

	l := c.link
	if r.Status.Epoch > 0 {
		l.update(func() { l.theirs = r.Status })
		err = l.tree.replica.Meet(replica.Sender{Name: l.Name, Claim: r.Status.Claim})
	}

	if r.Error != "" {
		err = errors.New(r.Error)
	}

	return r, err
}

// list asks the peer for its record of every path (opRecords), or for what is on its disk
// (opOnDisk). It returns the entries of all replies, by path.
func (c *call) list(what op) (map[string]replica.Offer, error) {
	all := map[string]replica.Offer{}
	r, err := c.roundTrip(request{Op: what, Claim: c.link.tree.claim()})
	for ; err == nil; r, err = c.await() {
		for _, o := range r.Offers {
			all[o.Path] = o
		}

		if !r.More {
			c.expiry = r.Expiry
			break
		}
	}

	return all, err
}
