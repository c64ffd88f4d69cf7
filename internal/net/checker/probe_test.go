package checker

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// probeOnce runs one probe and returns "ok" or the reason for its failure.
func probeOnce(t *testing.T, c Check) string {
	t.Helper()

	if c.Timing.Timeout == 0 {
		c.Timing.Timeout = time.Minute
	}

	r := runProbe(t.Context(), newProber(&c))
	if !r.OK {
		return r.Reason
	}
	if r.SetsWeight || r.Weight != 0 {
		return fmt.Sprintf("ok, weight %d", r.Weight)
	}

	return "ok"
}

// probeSilent probes a server that makes the check time out, and compares the result with want, in which TIMEOUT stands
// for the timeout. On a busy machine a short timeout can pass at an earlier step, so it then tries a longer one.
func probeSilent(t *testing.T, c Check, want string) {
	t.Helper()

	for c.Timing.Timeout = 50 * time.Millisecond; ; c.Timing.Timeout *= 2 {
		got := probeOnce(t, c)
		timeout := c.Timing.Timeout.String()
		if got == strings.ReplaceAll(want, "TIMEOUT", timeout) {
			return
		}

		if got != "no answer in "+timeout || c.Timing.Timeout > 10*time.Second {
			t.Errorf("%s, want %s", got, want)
			return
		}
	}
}

func endpointOf(l net.Listener) Endpoint {
	return Endpoint{Addr: l.Addr().(*net.TCPAddr).AddrPort()}
}

// serveTCP calls handle for each connection until the test ends.
func serveTCP(t *testing.T, handle func(net.Conn)) net.Listener {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })

	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}

			go func() {
				defer c.Close()
				handle(c)
			}()
		}
	}()

	return l
}

// silent reads from a connection and never replies.
func silent(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

// closedPort returns an endpoint that refuses connections. Its address is not that of the tests' servers, because one
// of them may get the same port.
func closedPort(t *testing.T) Endpoint {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	must.NoError(t, err)
	defer l.Close()
	return endpointOf(l)
}

// TestInterrupted checks that a cancelled probe returns at once.
func TestInterrupted(t *testing.T) {
	t.Parallel()

	l := serveTCP(t, silent)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	c := Check{Kind: KindHTTP, Endpoint: endpointOf(l), HTTP: &HTTP{URLs: []URL{{Path: "/"}}}, Timing: Timing{Timeout: time.Hour}}
	runProbe(ctx, newProber(&c)) // it would wait for an hour

	_, _, err := newProber(&c).probe(ctx)
	if err == nil {
		t.Error("it is done though its time was up")
	}
}

// serveLines starts a server that sends a greeting, and then replies to each line with the next of answers.
func serveLines(t *testing.T, greeting string, answers ...string) net.Listener {
	return serveTCP(t, func(c net.Conn) {
		_, _ = io.WriteString(c, greeting)
		r := bufio.NewReader(c)
		for _, answer := range answers {
			if _, err := r.ReadString('\n'); err != nil {
				return
			}
			_, _ = io.WriteString(c, answer)
		}

		_, _ = io.Copy(io.Discard, r)
	})
}

// serveUDP replies to each datagram with the result of answer, unless that is nil.
func serveUDP(t *testing.T, answer func([]byte) []byte) Endpoint {
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	must.NoError(t, err)
	t.Cleanup(func() { c.Close() })

	go func() {
		buffer := make([]byte, 65536)
		for {
			n, from, err := c.ReadFromUDP(buffer)
			if err != nil {
				return
			}
			if reply := answer(buffer[:n]); reply != nil {
				_, _ = c.WriteToUDP(reply, from)
			}
		}
	}()

	return Endpoint{Addr: c.LocalAddr().(*net.UDPAddr).AddrPort()}
}
