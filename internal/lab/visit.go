package lab

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/netip"
	"os/exec"
	"sync"
	"time"
)

// Each simulated visitor reads pagesPerVisit pages over one connection, about one a second, and then reconnects.
const (
	visitors      = 16
	pagesPerVisit = 4
)

func (l *Lab) startVisitors(ctx context.Context) error {
	return l.startHelper(ctx, job(Segment, "visitors"), exec.Command(l.Config.Program, "lab", "visit", l.Config.Name))
}

// Visit sends a little traffic from the client to the first VIP until ctx ends, so that a console
// has something to show.
func (l *Lab) Visit(ctx context.Context) {
	var all sync.WaitGroup
	for i := range visitors {
		port := tcpPorts[0]
		if i%4 == 0 && l.Config.LAMP == nil && l.Config.Keepalived == "" && !l.Config.Services {
			port = tcpPorts[1]
		}
		all.Go(func() { l.visit(ctx, netip.AddrPortFrom(l.Topology.VIPs[0], uint16(port)).String()) })
	}

	all.Wait()
}

func (l *Lab) visit(ctx context.Context, service string) {
	client := &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			return dialIn(l.Namespace(Client), service)
		},
	}}

	client.Jar, _ = cookiejar.New(nil) // or the shop would store a new session for each page; it never fails

	for page := 1; ctx.Err() == nil; page++ {
		url := "http://" + service + "/"
		if l.Config.Server == Builtin {
			url += fmt.Sprint("bytes/", rand.N(64<<10))
		}

		if answer, err := client.Get(url); err == nil { // failures are for the console to show
			_, _ = io.Copy(io.Discard, answer.Body)
			answer.Body.Close()
		}

		time.Sleep(rand.N(2 * time.Second))
		if page%pagesPerVisit == 0 {
			client.CloseIdleConnections()
		}
	}
}
