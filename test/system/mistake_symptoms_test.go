package system

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
)

// hangTimeout is how long a request waits before it counts as hanging. A busy machine can make a sound request take as
// long, so callers poll for the result that they want.
const hangTimeout = 1500 * time.Millisecond

// A symptom is what a client sees of a mistake. look returns broken while the lab has it, and mended afterwards.
type symptom struct {
	look           func(*cluster) string
	broken, mended string
}

const allServers = "rs1 rs2 rs3"

// outcome sends one request from a node, and returns the server that answered, "lost", "refused" or another error.
func (c *cluster) outcome(node, url string, body io.Reader) string {
	dial := func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		err = c.Do(node, func() error {
			conn, err = (&net.Dialer{Timeout: hangTimeout}).DialContext(ctx, network, address)
			return err
		})
		return conn, err
	}

	client := http.Client{Timeout: hangTimeout, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	response, err := client.Post(url, "text/plain", body)
	switch {
	case err == nil:
		response.Body.Close()
		return response.Header.Get(lab.ServerHeader)
	case os.IsTimeout(err), errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENOPROTOOPT):
		return "lost" // ICMP is rate-limited, so one cause produces both errors and timeouts
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	}

	return err.Error()
}

// outcomes sends n requests at once to the VIP, and returns their different results, sorted.
func (c *cluster) outcomes(node string, f lab.Family, n int) string {
	results := make([]string, n)
	var all sync.WaitGroup
	for i := range results {
		all.Go(func() { results[i] = c.outcome(node, c.url(f, "/"), nil) })
	}

	all.Wait()
	return strings.Join(serverNames(results), " ")
}

func (c *cluster) visitors() string { return c.outcomes(lab.Client, lab.V4, 24) }

// visitorsSee is the symptom of a mistake that changes the results of ordinary requests.
func visitorsSee(broken string) symptom { return symptom{(*cluster).visitors, broken, allServers} }

// localClients compares the client, on the servers' network, with the router, which is not on it.
func localClients(c *cluster) string {
	return c.visitors() + ", from afar " + c.outcomes(lab.Gate, lab.V4, 3)
}

func serverItself(c *cluster) string {
	return c.outcome(lab.Director, "http://"+c.rip("rs2", lab.V4, httpPort), nil)
}

func directorItself(c *cluster) string {
	if c.mistake() == "" { // the cure is to test from a client
		return c.visitors()
	}

	server, err := c.askFromAddr(lab.Director, &net.TCPAddr{IP: net.IPv4(198, 51, 100, 200)}, c.vip(lab.V4, httpPort), hangTimeout)
	if os.IsTimeout(err) {
		server = "lost"
	}

	return c.visitors() + ", on the director " + server
}

func serversUsed(c *cluster) string {
	if results := c.visitors(); !slices.Contains(lab.Servers, results) {
		return results
	}
	return "one server"
}

func uploads(c *cluster) string {
	result := c.outcome(lab.Client, c.url(lab.V4, "/"), strings.NewReader(strings.Repeat("x", 100_000)))
	if slices.Contains(lab.Servers, result) {
		result = "works"
	}
	return c.visitors() + ", upload " + result
}

// ftpSession lists the server's folder directly and through the VIP, and returns how far each got.
func ftpSession(c *cluster) string {
	list := func(node, address string) string {
		out, _ := c.try(node, "curl -s -m 3 --noproxy * --stderr - -v ftp://"+address+"/") // only the output matters
		switch {
		case strings.Contains(out, "< 226 "):
			return "lists"
		case strings.Contains(out, "< 230 "):
			return "only logs in"
		}

		return "no FTP"
	}

	return list(lab.Director, c.rip("rs2", lab.V4, 21)) + ", by the VIP " + list(lab.Client, c.vip(lab.V4, 21))
}

func (c *cluster) masters() string {
	return fmt.Sprint(c.Status().Masters[c.Topology.VIP(lab.V4)])
}

// mastersAre is the symptom of a mistake that changes who holds the VIP.
func mastersAre(masters, results string) symptom {
	look := func(c *cluster) string { return c.masters() + " " + c.visitors() }
	return symptom{look, masters + " " + results, "[director1] " + allServers}
}

func priority(c *cluster) string {
	if strings.Contains(c.run(lab.Directors[0], "drover vrrp VI_4"), "130") {
		return c.masters() + " lowered"
	}
	return c.masters()
}

// failBack lets director2 take over, starts director1 again, and waits until it has the VIP back.
func failBack(c *cluster) string {
	text, err := os.ReadFile(c.DirectorFile(lab.Directors[0]))
	if err != nil || !strings.Contains(string(text), "nopreempt") {
		return "preemption is wanted"
	}

	for _, step := range []struct {
		change func(context.Context, string) error
		master string
	}{{c.StopServer, "[director2]"}, {c.StartServer, "[director1]"}} {
		if err := step.change(c.t.Context(), lab.Directors[0]); err != nil {
			c.t.Fatal(err)
		}
		c.await((*cluster).masters, step.master)
	}

	return "moves back"
}

func pingVIP(c *cluster) string {
	echoRequest := []byte{8, 0, 0xf7, 0xff, 0, 0, 0, 0} // RFC 792
	err := c.Do(lab.Client, func() error {
		conn, err := net.Dial("ip4:icmp", c.Topology.VIP(lab.V4).String())
		if err != nil {
			return err
		}
		defer conn.Close()

		if _, err := conn.Write(echoRequest); err != nil {
			return err
		}
		if err := conn.SetDeadline(time.Now().Add(hangTimeout)); err != nil {
			return err
		}

		_, err = conn.Read(make([]byte, 1500))
		return err
	})
	if os.IsTimeout(err) {
		return c.visitors() + ", no ping"
	}

	return fmt.Sprintf("%s, ping error %v", c.visitors(), err)
}

// await polls until look returns want.
func (c *cluster) await(look func(*cluster) string, want string) {
	c.t.Helper()

	eventually(c.t, limit, func() string {
		if got := look(c); got != want {
			return fmt.Sprintf("got %q, want %q", got, want)
		}
		return ""
	})
}
