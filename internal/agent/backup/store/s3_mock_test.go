package store

import (
	"bytes"
	"crypto/md5"
	"fmt"
	"html"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// A mockS3 has the bucket "site", and the faults that a real gateway can't be made to have. TestS3 uses a real one.
type mockS3 struct {
	lookup      string // the only one that it understands
	ignoreRange bool
	loseAnswer  bool // to a CompleteMultipartUpload that has worked

	mu      sync.Mutex // protects what follows
	objects map[string]mockObject
	upload  *mockObject // the one that is under way
	parts   map[int][]byte
	busy    int // requests to refuse with 503
}

type mockObject struct {
	data []byte
	mark string
}

// start serves the mock behind a proxy.
func (m *mockS3) start(t *testing.T) (Config, *proxy) {
	m.objects = map[string]mockObject{}
	server := httptest.NewServer(m)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})

	p := newProxy(t, server.Listener.Addr().String())
	keys := filepath.Join(t.TempDir(), "credentials")
	must.NoError(t, os.WriteFile(keys, []byte("[default]\naws_access_key_id = id\naws_secret_access_key = made-up\n"), 0o600))

	return Config{Scheme: "s3", Host: "site", Path: "/shop", Endpoint: "http://" + p.address, Region: "test", Credentials: keys}, p
}

func s3Refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%[1]s</Message></Error>", code)
}

func (m *mockS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := readPayload(r)
	if err != nil {
		return
	}

	host, _, _ := net.SplitHostPort(r.Host)
	bucket, key, _ := strings.Cut(r.URL.Path[1:], "/")
	if m.lookup == lookupHost {
		bucket = strings.TrimSuffix(host, ".s3.example.com")
		key = r.URL.Path[1:]
	}

	switch {
	case m.lookup == lookupHost && bucket == host:
		s3Refuse(w, http.StatusForbidden, "PathStyleDomainForbidden")

	case bucket == "":
		fmt.Fprint(w, "<ListAllMyBucketsResult></ListAllMyBucketsResult>")

	case bucket != "site":
		s3Refuse(w, http.StatusNotFound, "NoSuchBucket")

	default:
		if object, ok := m.handle(w, r, key, body); ok { // without the lock: the client may stall
			if m.ignoreRange {
				r.Header.Del("Range")
			}
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, md5.Sum(object.data[:min(len(object.data), 4096)])))
			w.Header().Set(uploadMark, object.mark)
			http.ServeContent(w, r, "", time.Unix(1, 0), bytes.NewReader(object.data))
		}
	}
}

// handle answers a request, or returns the object to send.
func (m *mockS3) handle(w http.ResponseWriter, r *http.Request, key string, body []byte) (object mockObject, send bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	switch query := r.URL.Query(); {
	case m.busy > 0:
		m.busy--
		s3Refuse(w, http.StatusServiceUnavailable, "SlowDown")

	case query.Has("location"):
		fmt.Fprint(w, "<LocationConstraint>test</LocationConstraint>")

	case query.Has("uploads"):
		m.upload = &mockObject{mark: r.Header.Get(uploadMark)}
		m.parts = map[int][]byte{}
		fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")

	case query.Has("uploadId"):
		m.handleUpload(w, r, key, body)

	case r.Method == http.MethodPut:
		m.objects[key] = mockObject{data: body}

	case r.Method == http.MethodDelete:
		delete(m.objects, key)
		w.WriteHeader(http.StatusNoContent)

	case key == "":
		fmt.Fprint(w, "<ListBucketResult>")
		for key, o := range m.objects {
			if strings.HasPrefix(key, query.Get("prefix")) {
				fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size></Contents>", html.EscapeString(key), len(o.data))
			}
		}

		fmt.Fprint(w, "</ListBucketResult>")

	default:
		object, send = m.objects[key]
		if !send {
			s3Refuse(w, http.StatusNotFound, "NoSuchKey")
		}
	}

	return object, send
}

func (m *mockS3) handleUpload(w http.ResponseWriter, r *http.Request, key string, body []byte) {
	switch {
	case m.upload == nil:
		s3Refuse(w, http.StatusNotFound, "NoSuchUpload")

	case r.Method == http.MethodPut:
		number, _ := strconv.Atoi(r.URL.Query().Get("partNumber"))
		m.parts[number] = body

	case r.Method == http.MethodDelete:
		m.upload = nil
		w.WriteHeader(http.StatusNoContent)

	default:
		for _, number := range slices.Sorted(maps.Keys(m.parts)) {
			m.upload.data = append(m.upload.data, m.parts[number]...)
		}

		m.objects[key] = *m.upload
		m.upload = nil
		if m.loseAnswer {
			panic(http.ErrAbortHandler)
		}

		fmt.Fprint(w, "<CompleteMultipartUploadResult><Bucket>site</Bucket></CompleteMultipartUploadResult>")
	}
}

// readPayload removes the signatures that a client puts between chunks when there is no TLS.
func readPayload(r *http.Request) (payload []byte, _ error) {
	body, err := io.ReadAll(r.Body)
	if err != nil || !strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING") {
		return body, err
	}

	for {
		line, rest, _ := bytes.Cut(body, []byte("\r\n"))
		digits, _, _ := strings.Cut(string(line), ";")
		size, err := strconv.ParseInt(digits, 16, 32)
		if err != nil || size == 0 {
			return payload, err
		}

		payload = append(payload, rest[:size]...)
		body = rest[size+2:]
	}
}
