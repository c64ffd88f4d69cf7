package verdict

import (
	"bufio"
	"cmp"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// idleLimit is how long a server that hangs keeps a connection.
const idleLimit = time.Minute

// A server is the program on a real server.
type server interface {
	// become replaces the application. The first call starts the program, with the zero Application.
	become(Application) error
}

func (r *rig) newServer(node string) server {
	switch r.Site.Protocol {
	case MariaDB:
		return &database{rig: r, node: node}
	case DNS:
		return &nameServer{rig: r, node: node}
	}

	return &webServer{rig: r, node: node}
}

// A changeable holds the application of a server that runs in this process.
type changeable struct{ current atomic.Pointer[Application] }

// applicationFor returns the application for a connection that has drawn this lot, from 0 to 99.
func (c *changeable) applicationFor(lot int) Application {
	if a := *c.current.Load(); lot < a.Percent {
		return a
	}
	return Application{}
}

// A webServer serves HTTP, HTTPS and WebSockets.
type webServer struct {
	changeable

	rig      *rig
	node     string
	listener net.Listener
}

func (s *webServer) become(a Application) (err error) {
	s.current.Store(&a)

	site := s.rig.Site
	switch {
	case s.listener == nil:
		return s.start()
	case a.Does == Stops:
		return s.listener.Close()
	case a.Does == BindsOwn:
		s.listener.Close()
		s.listener, err = s.listen(site.server(s.node).String(), site.port())
		return err
	case a.Does == AcceptsSlowly:
		return setBacklog(s.listener, a.Backlog)
	}

	return nil
}

func (s *webServer) start() (err error) {
	if s.rig.Site.Protocol == HTTPS {
		if _, err := s.listen("", plainPort); err != nil {
			return err
		}
	}

	s.listener, err = s.listen("", s.rig.Site.port())
	return err
}

// listen serves a port until the trial ends, or the result is closed.
func (s *webServer) listen(host string, port uint16) (listener net.Listener, err error) {
	config := net.ListenConfig{KeepAlive: -1}
	config.SetMultipathTCP(false)

	r := s.rig
	err = r.lab.Do(s.node, func() error {
		listener, err = config.Listen(r.ctx, inFamily(r.Site, "tcp4", "tcp6"), net.JoinHostPort(host, fmt.Sprint(port)))
		return err
	})
	if err != nil {
		return nil, err
	}

	r.closeAtEnd(listener)
	r.tasks.Go(func() {
		for socket, err := listener.Accept(); err == nil; socket, err = listener.Accept() {
			r.tasks.Go(func() { s.serve(socket, port != plainPort) })

			if a := s.current.Load(); a.Does == AcceptsSlowly {
				r.pause(a.Delay)
			}
		}
	})

	return listener, nil
}

func setBacklog(listener net.Listener, backlog int) error {
	raw, err := listener.(*net.TCPListener).SyscallConn()
	if err != nil {
		return err
	}
	errControl := raw.Control(func(fd uintptr) { err = syscall.Listen(int(fd), backlog) })
	return cmp.Or(errControl, err)
}

// serve handles one connection. A later change of the application reaches it too.
func (s *webServer) serve(socket net.Conn, isTLS bool) {
	r := s.rig
	defer r.closeAtEnd(socket)()

	lot := rand.IntN(100)
	a := s.applicationFor(lot)
	switch a.Does {
	case ClosesAtOnce:
		return
	case Hangs:
		r.pause(idleLimit)
		return
	}

	conn := socket
	if isTLS && a.Does != SpeaksPlain {
		conn = serverTLS(socket, a)
		defer conn.Close()
	}

	_ = conn.SetDeadline(r.firstRequestDeadline()) // fails only if the socket is closed
	r.serveHTTP(exchange{conn, socket, bufio.NewReader(conn), func() Application { return s.applicationFor(lot) }})
}

// firstRequestDeadline returns when a server closes a new connection that has asked nothing. Only a site with
// preconnects has such a limit, and it leaves time for clients that a change makes idle.
func (r *rig) firstRequestDeadline() time.Time {
	for _, h := range r.Site.Habits {
		if h.Kind == Preconnects {
			return time.Now().Add(h.Time + time.Duration(r.idle.Load()))
		}
	}

	return time.Time{}
}
