package traffic

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestFormats(t *testing.T) {
	r := record()
	r.Request.Header.Set("User-Agent", "a\"\n\\\xff中")
	r.Retries = 1
	r.Err = errors.New("cut")

	id := r.ID()
	expect(t, "combined", string(appendCombined(nil, r)),
		`198.51.100.7 - - [04/Mar/2026:05:06:07 +0800] "GET /cart?item=7 HTTP/1.1" 200 1000 "https://shop.example/" "a\x22\x0A\x5C\xFF\xE4\xB8\xAD"`+"\n")
	var got map[string]any
	expect(t, "error", json.Unmarshal(appendJSON(nil, r), &got), nil)

	expect(t, "json", got, map[string]any{
		"time": "2026-03-04T05:06:07.009+08:00", "id": id, "client": "198.51.100.7", "site": "shop.example", "host": "shop.example",
		"method": "GET", "uri": "/cart?item=7", "protocol": "HTTP/1.1", "tls": false, "status": 200.0, "bytes_in": 0.0, "bytes_out": 1000.0,
		"pool": "web", "server": "192.0.2.11:80", "retries": 1.0, "connect_ms": 0.05, "first_byte_ms": 8.0, "total_ms": 9.0,
		"referer": "https://shop.example/", "user_agent": "a\"\n\\\ufffd中", "error": "cut",
	})
}

func FuzzLines(f *testing.F) {
	combined := regexp.MustCompile(`^\S+ - - \[[^]]+\] "[ !#-~]+" \d+ \d+ "[ !#-~]+" "[ !#-~]+"\n$`)
	for _, text := range []string{"", "\" 200 1\n", "\\", "\x1b\u009b\u2028", strings.Repeat("中", 5000)} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		r := record()
		r.Request.Target = text
		r.Request.Host = text
		r.Request.Header.Set("Referer", text)
		if line := appendCombined(nil, r); !combined.Match(line) {
			t.Errorf("%q", line)
		}

		line := appendJSON(nil, r)
		if !json.Valid(line) || bytes.ContainsAny(line[:len(line)-1], "\n\x1b\u009b\u2028") {
			t.Errorf("%q", line)
		}
	})
}

func linesOf(path string) int { return bytes.Count(must.Get(os.ReadFile(path)), []byte("\n")) }

func TestLogFollowsAMove(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access.log")
	var l Log
	l.Set(must.Get(Open(model.AccessLog{Path: path})))
	expect(t, "rename", os.Rename(path, path+".1"), nil)
	l.Observe(record())
	l.Set(nil)
	expect(t, "lines", []int{linesOf(path + ".1"), linesOf(path)}, []int{0, 1})
}

func TestUnloggedSite(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access.log")
	var l Log
	l.Set(must.Get(Open(model.AccessLog{Path: path})))

	for _, site := range []*model.Site{nil, {}, {Unlogged: true}} {
		r := record()
		r.Site = site
		l.Observe(r)
	}

	l.Set(nil)
	expect(t, "lines", linesOf(path), 2)
}

func TestReopeningLosesNoLine(t *testing.T) {
	settings := model.AccessLog{Path: filepath.Join(t.TempDir(), "access.log")}
	var l Log
	var clients sync.WaitGroup

	l.Set(must.Get(Open(settings)))

	for range 4 {
		clients.Go(func() {
			for range 2000 {
				l.Observe(record())
			}
		})
	}

	for range 5 {
		l.Set(must.Get(Open(settings)))
	}

	clients.Wait()
	l.Set(nil)
	expect(t, "lines", linesOf(settings.Path), 8000)
}

func TestLostLinesAreCounted(t *testing.T) {
	var l Log
	l.Set(must.Get(Open(model.AccessLog{Path: "/dev/full"})))
	l.Observe(record())
	l.Set(nil)
	expect(t, "a full disk", []any{l.Status().Lost, l.Status().Reason}, []any{uint64(1), "write /dev/full: no space left on device"})

	reader, writer, err := os.Pipe()
	expect(t, "pipe", err, nil)
	defer reader.Close()
	l.Set(&File{settings: model.AccessLog{Path: "-"}, out: writer})
	const sent = 60_000 // more than both buffers hold
	for r, i := record(), 0; i < sent; i++ {
		l.Observe(r)
	}
	expect(t, "a reader that hangs", l.Status().Reason, errSlow.Error())
	go l.Set(nil)
	read := bytes.Count(must.Get(io.ReadAll(reader)), []byte("\n"))
	expect(t, "read and lost", read+int(l.Status().Lost)-1, sent)
}
