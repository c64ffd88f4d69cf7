package verdict

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// idleLimit is how long a server keeps a connection.
const idleLimit = time.Minute

// A server is the application of a real server. It answers /N with N bytes.
type server struct {
	application atomic.Pointer[Application]
	listener    net.Listener
}

// run replaces the application of a node.
func (r *rig) run(node string, a Application) error {
	s := r.servers[node]
	s.application.Store(&a)

	address := fmt.Sprint(":", port)
	switch {
	case a.Does == Stops:
		return s.listener.Close()
	case a.Does == BindsOwn:
		s.listener.Close()
		address = netip.AddrPortFrom(r.Site.server(node), port).String()
	case a.Does == AcceptsSlowly:
		return setBacklog(s.listener, a.Backlog)
	case s.listener != nil:
		return nil
	}

	return r.lab.Do(node, func() error {
		config := net.ListenConfig{KeepAlive: -1}
		config.SetMultipathTCP(false)

		listener, err := config.Listen(r.ctx, inFamily(r.Site, "tcp4", "tcp6"), address)
		if err != nil {
			return err
		}

		s.listener = listener
		r.closeAtEnd(listener)

		r.tasks.Go(func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				a := *s.application.Load()
				r.tasks.Go(func() { r.serve(conn.(*net.TCPConn), a) })
				if a.Does == AcceptsSlowly {
					r.pause(a.Delay)
				}
			}
		})

		return nil
	})
}

func setBacklog(listener net.Listener, backlog int) error {
	raw, err := listener.(*net.TCPListener).SyscallConn()
	if err != nil {
		return err
	}
	errControl := raw.Control(func(fd uintptr) { err = syscall.Listen(int(fd), backlog) })
	return cmp.Or(errControl, err)
}

// serve handles one connection. The client reports what goes wrong.
func (r *rig) serve(conn *net.TCPConn, a Application) {
	defer r.closeAtEnd(conn)()

	if rand.IntN(100) >= a.Percent {
		a = Application{}
	}

	switch a.Does {
	case ClosesAtOnce:
		return
	case Hangs:
		r.pause(idleLimit)
		return
	}

	request, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		respond(conn, http.StatusBadRequest, 150)
		return
	}

	if _, err := io.Copy(io.Discard, request.Body); err != nil {
		return
	}

	size, err := strconv.Atoi(strings.TrimPrefix(request.URL.Path, "/"))
	if err != nil || size > len(filler) {
		size = pageSize
	}

	switch a.Does {
	case Resets:
		_ = conn.SetLinger(0) // fails only if the connection is closed
		return
	case Closes:
		return
	case Stalls:
		r.pause(idleLimit)
		return
	case Answers500:
		respond(conn, http.StatusInternalServerError, pageSize)
	case Redirects:
		fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\nLocation: http://%s%s\r\nContent-Length: 0\r\n\r\n",
			a.Status, http.StatusText(a.Status), request.Host, request.URL.Path)
	case Truncates:
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", size, filler[:min(size, a.Buffer)])
		if size > a.Buffer {
			return
		}
	default:
		r.pause(a.Delay)
		respond(conn, http.StatusOK, size)
	}

	if !request.Close {
		_, _ = io.Copy(io.Discard, conn) // until the client closes
	}
}

func respond(conn net.Conn, status, size int) {
	fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\nContent-Length: %d\r\n\r\n%s",
		status, http.StatusText(status), size, filler[:size])
}
