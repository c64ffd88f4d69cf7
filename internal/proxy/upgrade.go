package proxy

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// An upgrade is a dialog of JSON values on a socket pair. Each version must be able to take over from all earlier ones.
//
//	old                                        new (descriptor 3: the pair; 4: the control socket; 5...: listeners)
//	offer ---------------------------------->  loads the configuration, and accepts connections
//	      <---------------------------- reply  an error ends the new process, and the old one goes on
//	sends systemd the new PID
//	{} ------------------------------------->  notifies systemd that it is ready
//	stops accepting, and drains
//	      <------------------------------- {}  only if the new process is replaced in turn
const (
	upgradeVariable = "DROVER_PROXY_UPGRADE"
	firstDescriptor = 3
	upgradeTimeout  = time.Minute // for the reply
)

// KindUpgrade is the kind of the events about upgrades. Their states are DONE and FAILED.
const KindUpgrade status.Kind = "upgrade"

type offer struct {
	Addresses []string        `json:"addresses"` // of the listeners, as the configuration has them
	Memory    upstream.Memory `json:"memory"`
}

type reply struct {
	Version string `json:"version,omitempty"`
	Error   string `json:"error,omitempty"`
}

// A Successor is the process that has taken over.
type Successor struct {
	PID     int    `json:"pid"`
	Version string `json:"version"`
}

// Upgrade starts Options.Command, and hands the listening sockets to it. Then Run ends, once the
// requests and tunnels of this process have. If the new process fails, this one goes on.
func (p *Proxy) Upgrade(cause status.Cause) (Successor, error) {
	p.changing.Lock()
	defer p.changing.Unlock()

	if p.ended {
		return Successor{}, errEnded
	}

	e := status.Event{Kind: KindUpgrade, By: cause.By, From: cause.From, Reason: cause.Reason}
	next, err := p.handOver()
	if err != nil {
		p.update(func(f *facts) { f.upgrade = failure{time.Now(), err.Error()} })
		e.State = "FAILED"
		e.Level = slog.LevelError
		e.Reason = err.Error()
		e.Message = "The upgrade has failed, the old program goes on"
		p.emit(e)

		return next, err
	}

	e.State = "DONE"
	e.Message = fmt.Sprintf("Process %d has taken over; this one finishes its requests", next.PID)
	p.emit(e)
	p.ended = true
	close(p.replaced)
	p.closeSockets(false)
	p.options.Predecessor.release()

	return next, nil
}

func (p *Proxy) handOver() (Successor, error) {
	if os.Getpid() == 1 {
		return Successor{}, errors.New("the proxy is the first process of a container, which would end with it: replace the container")
	}

	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return Successor{}, err
	}

	ours := os.NewFile(uintptr(pair[0]), "successor")
	theirs := os.NewFile(uintptr(pair[1]), "predecessor")

	o := offer{Memory: p.pools.Memory()}
	files := []*os.File{theirs, p.control.file}
	for address, s := range p.sockets {
		o.Addresses = append(o.Addresses, address)
		files = append(files, s.file)
	}

	pid, err := p.startSuccessor(files)
	theirs.Close()
	if err != nil {
		ours.Close()
		return Successor{}, fmt.Errorf("start the new program: %w", err)
	}

	var r reply
	out := json.NewEncoder(ours)
	in := json.NewDecoder(ours)

	_ = ours.SetDeadline(time.Now().Add(upgradeTimeout))
	err = out.Encode(o)
	if err == nil {
		err = in.Decode(&r)
	}
	if err != nil || r.Error != "" {
		ours.Close()
		return Successor{}, p.abort(pid, r, err)
	}

	_ = ours.SetDeadline(time.Time{})
	p.options.Supervisor.HandOver(pid)
	_ = out.Encode(struct{}{}) // the read reports a successor that has died

	go func() {
		defer ours.Close()
		if in.Decode(&struct{}{}) != nil {
			close(p.abandoned)
			return
		}
		p.reapSuccessor(reaping{PID: pid}) // it is not the main process any more
	}()

	return Successor{pid, r.Version}, nil
}

// abort ends a new process that has not taken over, and returns why.
func (p *Proxy) abort(pid int, r reply, err error) error {
	end := reaping{PID: pid, Kill: true}
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) { // it is ending, and its status says why
		end.Grace = time.Second
	}

	program := p.options.Command[0]
	state := p.reapSuccessor(end)

	switch {
	case r.Error != "":
		return errors.New(r.Error)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%s was not ready after %v", program, upgradeTimeout)
	}

	return fmt.Errorf("%s has ended before it took over (%v)", program, state)
}
