package system

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/director/monitor"
	"github.com/drover-lvs/drover/internal/lab"
)

// monitorClient speaks to the director's socket, with or without gzip.
func (c *cluster) monitorClient(compress bool) *http.Client {
	socket := filepath.Join(runFolder, fmt.Sprintf("director_%d.sock", c.status().Namespace))
	return &http.Client{Transport: &http.Transport{
		DisableCompression: !compress, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}}
}

// TestMonitor: the stream and the history show real connections, and a server that fails.
func TestMonitor(t *testing.T) {
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	c, _ := directed(t, cfg, pool(cfg, "", 1, 2))
	c.serves("11=1 12=1")

	client := c.monitorClient(true)
	client.Timeout = 3 * time.Minute

	get := func(path string) *http.Response {
		t.Helper()

		answer, err := client.Get("http://director" + path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { answer.Body.Close() })

		return answer
	}

	answer := get("/v1/stream")
	check(t, "compressed", true, answer.Uncompressed)

	lines := bufio.NewReader(answer.Body)
	await := func(text string) {
		t.Helper()
		for line, err := "", error(nil); !strings.Contains(line, text); {
			if line, err = lines.ReadString('\n'); err != nil {
				t.Fatalf("the stream has not shown %s: %v", text, err)
			}
		}
	}

	await("event: snapshot")
	sessions := c.openAll(lab.V4, 6)
	await(`"total":{"active":6`)

	eventually(t, 2*time.Minute, func() string {
		for _, s := range sessions { // or the servers close them
			if err := s.post(100); err != nil {
				return err.Error()
			}
		}

		var hour monitor.LastHour
		err := json.NewDecoder(get("/v1/history?steps=1&service=" + c.vip(lab.V4, 80)).Body).Decode(&hour)
		if err != nil || len(hour.Series) != 1 || !slices.Equal(hour.Series[0].Values["active"], []float32{6}) {
			return fmt.Sprintf("the history has %+v (%v), want 6 active connections", hour, err)
		}

		return ""
	})

	c.stopServer("rs1")
	await("Removing service")
}
