package privsep

import (
	"context"
	"fmt"
	"math"
	"os"
	"os/signal"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

// childFlag stands between a child's name and the descriptor of its channel.
const childFlag = "--privsep"

// A Child is a Worker or a Helper.
type Child interface {
	name() string
	setUp(settings []byte) (Handlers, error)
}

// Main serves the parent and exits, if this process is one of the children. Otherwise it returns.
func Main(children ...Child) {
	for _, child := range children {
		if len(os.Args) != 3 || os.Args[0] != child.name() || os.Args[1] != childFlag {
			continue
		}

		// A signal to the whole group or unit is for the parent, which needs its children while it stops.
		signal.Notify(make(chan os.Signal, 1), unix.SIGINT, unix.SIGTERM, unix.SIGHUP)
		_ = os.WriteFile("/proc/self/comm", []byte(child.name()), 0) // or ps shows "exe"

		c, err := channelAt(os.Args[2])
		if err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", child.name(), err)
			os.Exit(1)
		}

		// Only the first message has settings. A helper's parent sends it while it is still root.
		if m, _, err := c.receive(0); err == nil {
			handlers, err := child.setUp(m.Body)
			c.send(message{ID: m.ID, Err: errorOf(err)}, nil)
			handlers.serve(c)
		}

		os.Exit(0)
	}
}

// channelAt returns the channel to the parent, whose descriptor has this number.
func channelAt(number string) (*channel, error) {
	fd, err := strconv.ParseUint(number, 10, 31)
	if err != nil {
		return nil, err
	}
	return newChannel(os.NewFile(uintptr(fd), "parent"))
}

// serve answers calls until the parent ends. Then it cancels the running calls, and waits for them.
func (h Handlers) serve(c *channel) {
	var running sync.WaitGroup
	defer running.Wait()

	all, cancelAll := context.WithCancel(context.Background())
	defer cancelAll()

	var cancels sync.Map // by ID
	for {
		m, fds, err := c.receive(math.MaxInt)
		if err != nil {
			return
		}

		files := filesOf(fds, m.Method)
		if m.Method == "" {
			if cancel, ok := cancels.Load(m.ID); ok {
				cancel.(context.CancelFunc)()
			}
			closeAll(files)
			continue
		}

		ctx, cancel := context.WithCancel(all)
		cancels.Store(m.ID, cancel)

		running.Go(func() {
			defer cancel()
			defer cancels.Delete(m.ID)

			body, opened, err := h.answer(ctx, m, files)
			c.send(message{ID: m.ID, Body: body, Err: errorOf(err)}, opened)
			closeAll(opened)
		})
	}
}

func (h Handlers) answer(ctx context.Context, m message, files []*os.File) ([]byte, []*os.File, error) {
	defer closeAll(files)

	switch {
	case m.Err != nil:
		return nil, nil, m.Err
	case h[m.Method] == nil:
		return nil, nil, fmt.Errorf("there is no call %.40q", m.Method)
	}

	return h[m.Method](ctx, m.Body, files)
}
