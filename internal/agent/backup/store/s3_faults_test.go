package store

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

func TestS3Resumes(t *testing.T) {
	for name, mock := range map[string]*mockS3{"usual": {}, "odd": {ignoreRange: true, loseAnswer: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, p := mock.start(t)
			resumes(t, openedWith(t, c, quick), p, smallFile+17)
		})
	}
}

func TestSlowS3RepeatsOnlyOnePart(t *testing.T) {
	tier.Slow(t)

	c, p := new(mockS3).start(t)
	s := opened(t, c)
	const size = partSize + smallFile

	p.after(partSize+smallFile/2, func() {})
	must.NoError(t, s.Put(t.Context(), "file", noise(size)))
	if sent := p.passed.Load(); sent > size+smallFile {
		t.Errorf("sent %d bytes for a file of %d", sent, size)
	}

	has(t, s, "file", noise(size))
}

func TestS3Download(t *testing.T) {
	c, p := new(mockS3).start(t)
	s := opened(t, c)
	const size = 1 << 20
	must.NoError(t, s.Put(t.Context(), "file", noise(size)))

	before := p.passed.Load()
	p.after(size*3/4, func() {})
	has(t, s, "file", noise(size))
	if received := p.passed.Load() - before; received > size*3/2 {
		t.Errorf("received %d bytes for a file of %d: the download has started over", received, size)
	}

	p.after(size/2, func() {
		if err := s.Put(t.Context(), "file", strings.NewReader(strings.Repeat("x", size))); err != nil {
			t.Error(err)
		}
	})
	r, err := s.Get(t.Context(), "file")
	must.NoError(t, err)
	defer r.Close()
	if _, err := io.Copy(io.Discard, r); !errors.Is(err, errReplaced) {
		t.Errorf("the file was replaced half-way: %v", err)
	}
}

func TestS3Busy(t *testing.T) {
	mock := new(mockS3)
	c, _ := mock.start(t)

	setBusy := func(requests int) {
		mock.mu.Lock()
		defer mock.mu.Unlock()
		mock.busy = requests
	}

	waits := opened(t, c)
	givesUp := openedWith(t, c, timeouts{stall: time.Minute, flush: time.Minute, retry: time.Millisecond})
	setBusy(4)
	must.NoError(t, waits.Put(t.Context(), "file", noise(1)))
	setBusy(1000)

	err := givesUp.Put(t.Context(), "file", noise(1))
	if err == nil || !strings.Contains(err.Error(), "gave up") {
		t.Errorf("a service that stays busy: %v", err)
	}
}

func TestBucketLookup(t *testing.T) {
	for _, row := range []struct{ name, service, keyword, bucket, refusal string }{
		{"host by itself", lookupHost, "", "site", ""},
		{"host by keyword", lookupHost, lookupHost, "site", ""},
		{"path by itself", lookupPath, "", "site", ""},
		{"wrong keyword", lookupHost, lookupPath, "site", "PathStyleDomainForbidden"},
		{"a wrong bucket is no empty repository", lookupPath, "", "other", "NoSuchBucket"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, p := (&mockS3{lookup: row.service}).start(t)
			c.Endpoint = "http://s3.example.com:9000"
			c.Region = ""
			c.Host = row.bucket
			c.BucketLookup = row.keyword
			resolveAllTo(t, p.address)
			if row.refusal != "" {
				refused(t, c, row.refusal)
				return
			}

			keepsPromises(t, opened(t, c), 100)
		})
	}
}

// resolveAllTo stands in for a wildcard in DNS.
func resolveAllTo(t *testing.T, address string) {
	usual := minio.DefaultTransport
	t.Cleanup(func() { minio.DefaultTransport = usual })

	minio.DefaultTransport = func(bool) (*http.Transport, error) {
		return &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}}, nil
	}
}
