//go:build bench

package layer7

import (
	"context"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// A load is what is sent in one round.
type load struct {
	path     string
	size     int // of the response's body, in bytes
	requests int
	tls      bool
	http2    bool
	hit      bool // the proxy must answer from its cache
	logged   bool // the proxy must write an access log
	screened bool // the proxy must refuse robots
	single   bool // each request has a connection of its own
}

var (
	plain  = load{path: "/styles/site.css", size: 1 << 10, requests: 16_000}
	secure = load{path: plain.path, size: plain.size, requests: 16_000, tls: true}
	http2  = load{path: plain.path, size: plain.size, requests: 16_000, tls: true, http2: true}
	large  = load{path: "/styles/huge.css", size: 100 << 10, requests: 6_400}
	cached = load{path: "/cached/site.css", size: plain.size, requests: 16_000, hit: true}

	logged    = load{path: plain.path, size: plain.size, requests: 16_000, logged: true}
	handshake = load{path: plain.path, size: plain.size, requests: 1_600, tls: true, single: true}
	huge      = load{path: "/styles/vast.css", size: 1 << 20, requests: 1_600}
	screened  = load{path: plain.path, size: plain.size, requests: 8_000, screened: true}
	script    = load{path: "/shop/basket.php", size: plain.size, requests: 8_000}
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
	requests = max(requests, 32)
	var err error
	before := p.cpuTime()

	switch {
	case l.single:
		err = b.handshakes(p, l, requests)
	case l.http2:
		err = b.send(ctx, p, l, requests, "-c", "8", "-m", "4")
	default:
		err = b.send(ctx, p, l, requests, "-c", "32", "--h1")
	}

	used := p.cpuTime() - before
	return float64(used.Microseconds()) / float64(requests), err
}

// send runs h2load with these options for its clients. It returns an error unless all requests succeed.
func (b *bench) send(ctx context.Context, p *process, l load, requests int, clients ...string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()

	args := []string{"-c", b.loadCPU, "h2load", "-n", strconv.Itoa(requests), "--tls13-ciphers", "TLS_AES_128_GCM_SHA256", "-H", ":authority: " + host}
	for _, line := range browser {
		args = append(args, "-H", line)
	}

	args = append(args, clients...)
	url := "http://" + host + l.path
	if l.tls {
		url = "https://" + host + l.path
	}

	output, err := exec.CommandContext(ctx, "taskset", append(args, "--connect-to", l.address(p), url)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("h2load: %w: %s", err, output)
	}

	wanted := []string{fmt.Sprintf(" %d succeeded,", requests), fmt.Sprintf(" %d 2xx,", requests), fmt.Sprintf("(%d) data", requests*l.size)}
	if l.http2 {
		wanted = append(wanted, "Application protocol: h2\n")
	}

	for _, want := range wanted {
		if !strings.Contains(string(output), want) {
			return fmt.Errorf("h2load did not report %q:\n%s", want, output)
		}
	}

	p.answered += requests
	return nil
}

func (l load) address(p *process) string {
	if l.tls {
		return p.address + ":443"
	}
	return p.address + ":80"
}
