//go:build kernel61

package ipvs

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A visitor is a client's connection that stays open.
type visitor struct {
	net.Conn
	server string
	mu     sync.Mutex // one request at a time, or one reader could take both responses
}

func (v *visitor) get() (string, error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	_ = v.SetDeadline(time.Now().Add(time.Minute))
	if _, err := io.WriteString(v, "GET / HTTP/1.1\r\nHost: site\r\n\r\n"); err != nil {
		return "", err
	}

	response, err := http.ReadResponse(bufio.NewReader(v), nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func (s *site) dial(vip string, timeout time.Duration) (net.Conn, error) {
	if s.sctp {
		return dialSCTP(vip+":80", timeout)
	}
	return (&net.Dialer{Timeout: timeout, KeepAlive: -1}).Dial("tcp", vip+":80")
}

// visit opens n connections to a VIP, and waits for the first to succeed.
func (s *site) visit(vip string, n int) (all []*visitor) {
	s.Helper()

	open := func() (err error) {
		v := &visitor{}
		if v.Conn, err = s.dial(vip, 10*time.Second); err != nil {
			return err
		}
		s.Cleanup(func() { v.Close() })

		v.server, err = v.get()
		if err == nil {
			all = append(all, v)
		}

		return err
	}

	s.await(func() error { return s.In("client", open) })
	s.check(s.In("client", func() (err error) {
		for len(all) < n && err == nil {
			err = open()
		}
		return err
	}))

	return all
}

// stillServed checks that each connection reaches the server that it began with.
func (s *site) stillServed(when string, all []*visitor) {
	s.Helper()
	for i, v := range all {
		if server, err := v.get(); err != nil || server != v.server {
			s.Fatalf("%s: connection %d of %d to %s: %q, %v", when, i+1, len(all), v.server, server, err)
		}
	}
}

// awaitSynced waits until a director's ip_vs has the connections. The kernel's master sends only
// those that have packets.
func (s *site) awaitSynced(node string, all []*visitor) {
	s.Helper()

	s.await(func() error {
		s.stillServed("before the sync", all)
		table := s.proc(node, "ip_vs_conn")
		for _, v := range all {
			if !strings.Contains(table, fmt.Sprintf("C00002FE %04X", v.LocalAddr().(*net.TCPAddr).Port)) {
				return fmt.Errorf("%s lacks the connection of %s:\n%s", node, v.LocalAddr(), table)
			}
		}

		return nil
	})
}

// console starts a node's console with a token of ours. It returns a function that waits until the
// console shows a VRRP state.
func (s *site) console(node string) func(state string) {
	s.Helper()

	folder := s.file(node, ".console")
	s.check(os.Mkdir(folder, 0o700))
	token := rand.Text() // hashing a password takes minutes in the emulator
	accounts, err := json.Marshal(map[string]any{"format": 1, "users": map[string]any{"admin": map[string]any{"role": control.Administrator}}, "tokens": map[string]any{
		fmt.Sprintf("%x", sha256.Sum256([]byte(token))): map[string]any{"name": "test", "by": "admin", "role": control.Reader, "expires": time.Now().Add(time.Hour)},
	}})
	s.check(errors.Join(err, os.WriteFile(folder+"/accounts.json", accounts, 0o600)))
	s.start(node, "drover", "console", "--listen", "127.0.0.1:8443", "--state", folder)

	client := &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // it has just made its certificate
		DialContext: func(_ context.Context, network, address string) (c net.Conn, err error) {
			err = s.In(node, func() error {
				c, err = net.Dial(network, address)
				return err
			})
			return c, err
		},
	}}

	request, err := http.NewRequest(http.MethodGet, "https://127.0.0.1:8443/v1/status", nil)
	s.check(err)
	request.Header.Set("Authorization", "Bearer "+token)

	return func(state string) {
		s.Helper()

		s.await(func() error {
			response, err := client.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()

			var got status.Snapshot
			if err := json.NewDecoder(response.Body).Decode(&got); err != nil || len(got.VRRP) != 1 || got.VRRP[0].State != state || got.DataPath.Kind != "ip_vs" {
				return fmt.Errorf("the console (%s, %v) shows %+v on %v, want %s",
					response.Status, err, got.VRRP, got.DataPath, state)
			}

			return nil
		})
	}
}

// countChanges returns a function that returns how many requests to change ip_vs the kernel has got
// since its last call, in all namespaces.
func (s *site) countChanges() func() int {
	const tracing = "/sys/kernel/tracing/"
	s.Cleanup(func() { s.expect("", "echo 0 >"+tracing+"events/kprobes/enable", 0, "") })

	s.expect("", "mount -t tracefs none "+tracing+" && cd "+tracing+" && echo p:change ip_vs_genl_set_cmd >kprobe_events && echo 1 >events/kprobes/enable", 0, "")
	last := 0

	return func() int {
		s.Helper()

		profile, err := os.ReadFile(tracing + "kprobe_profile")
		s.check(err)
		total, err := strconv.Atoi(strings.Fields(string(profile))[1])
		s.check(err)
		defer func() { last = total }()

		return total - last
	}
}
