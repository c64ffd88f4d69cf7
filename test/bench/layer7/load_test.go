//go:build bench

package layer7

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A load is what h2load sends in one round.
type load struct {
	path     string
	size     int // of the response's body, in bytes
	requests int
	tls      bool
	http2    bool
	hit      bool // the proxy must answer from its cache
}

var (
	plain  = load{path: "/styles/site.css", size: 1 << 10, requests: 16_000}
	secure = load{path: plain.path, size: plain.size, requests: 16_000, tls: true}
	http2  = load{path: plain.path, size: plain.size, requests: 16_000, tls: true, http2: true}
	large  = load{path: "/styles/huge.css", size: 100 << 10, requests: 6_400}
	cached = load{path: "/cached/site.css", size: plain.size, requests: 16_000, hit: true}
)

// browser has the headers of a request, besides Host. With it they are 15, and the request has 920 bytes.
var browser = []string{
	`User-Agent: Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36`,
	`Accept: text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,image/apng,*/*;q=0.8`,
	`Accept-Encoding: gzip, deflate, br, zstd`,
	`Accept-Language: zh-CN,zh;q=0.9,en-US;q=0.8,en;q=0.7`,
	`Referer: https://www.example.com/shop/products?category=books&page=2`,
	`Sec-Ch-Ua: "Chromium";v="140", "Not=A?Brand";v="24", "Google Chrome";v="140"`,
	`Sec-Ch-Ua-Mobile: ?0`,
	`Sec-Ch-Ua-Platform: "Windows"`,
	`Sec-Fetch-Dest: document`,
	`Sec-Fetch-Mode: navigate`,
	`Sec-Fetch-Site: same-origin`,
	`Upgrade-Insecure-Requests: 1`,
	`Priority: u=0, i`,
	`Cookie: PHPSESSID=8f14e45fceea167a5a36dedd4bea2543; theme=dark; visitor=` + strings.Repeat("c9f0a3b", 19),
}

func (l load) request() string {
	return "GET " + l.path + " HTTP/1.1\r\nHost: " + host + "\r\n" + strings.Join(browser, "\r\n") + "\r\n\r\n"
}

// run sends requests, 32 at a time, and returns the proxy's CPU time for each in microseconds. It returns an error
// unless all succeed.
func (b *bench) run(ctx context.Context, p *process, l load, requests int) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	requests = max(requests, 32)
	args := []string{"-c", b.loadCPU, "h2load", "-n", strconv.Itoa(requests), "--tls13-ciphers", "TLS_AES_128_GCM_SHA256", "-H", ":authority: " + host}
	for _, line := range browser {
		args = append(args, "-H", line)
	}
	if l.http2 {
		args = append(args, "-c", "8", "-m", "4")
	} else {
		args = append(args, "-c", "32", "--h1")
	}
	url := "http://" + host + l.path
	if l.tls {
		url = "https://" + host + l.path
	}
	before := p.cpuTime()
	output, err := exec.CommandContext(ctx, "taskset", append(args, "--connect-to", l.address(p), url)...).CombinedOutput()
	used := p.cpuTime() - before
	if err != nil {
		return 0, fmt.Errorf("h2load: %w: %s", err, output)
	}
	wanted := []string{fmt.Sprintf(" %d succeeded,", requests), fmt.Sprintf(" %d 2xx,", requests), fmt.Sprintf("(%d) data", requests*l.size)}
	if l.http2 {
		wanted = append(wanted, "Application protocol: h2\n")
	}
	for _, want := range wanted {
		if !strings.Contains(string(output), want) {
			return 0, fmt.Errorf("h2load did not report %q:\n%s", want, output)
		}
	}
	return float64(used.Microseconds()) / float64(requests), nil
}

func (l load) address(p *process) string {
	if l.tls {
		return p.address + ":443"
	}
	return p.address + ":80"
}

// get sends one request on a new connection, and returns that connection still open.
func (b *bench) get(p *process, l load) (_ net.Conn, _ http.Header, err error) {
	conn, err := net.Dial("tcp", l.address(p))
	if err != nil {
		return nil, nil, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	if l.tls {
		conn = tls.Client(conn, b.tls)
	}
	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // fails only where the write does
	if _, err := io.WriteString(conn, l.request()); err != nil {
		return nil, nil, err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return nil, nil, err
	}
	if n, err := io.Copy(io.Discard, response.Body); err != nil || response.StatusCode != http.StatusOK || n != int64(l.size) || response.Close {
		return nil, nil, errors.Join(fmt.Errorf("got %s with %d bytes", response.Status, n), err)
	}
	return conn, response.Header, nil
}

// verify checks that a repeated request comes from the cache exactly if the load is meant to.
func (b *bench) verify(t *testing.T, p *process, l load) {
	if size := len(l.request()); size != 920 {
		t.Fatalf("the request has %d bytes, want 920", size)
	}
	for i := range 2 {
		conn, header, err := b.get(p, l)
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if hit := header["Age"] != nil; i == 1 && hit != l.hit {
			t.Fatalf("cache hit: %v, want %v", hit, l.hit)
		}
	}
}
