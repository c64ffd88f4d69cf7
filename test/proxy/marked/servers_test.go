package marked

import (
	"errors"
	"net"
	"net/http"
	"net/http/fcgi"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// servers answer by HTTP/1, HTTP/2 and FastCGI.
type servers struct {
	t       *testing.T
	uploads atomic.Int64 // that have arrived whole
}

// A call is a request at a server.
type call struct {
	mark
	servers *servers
	w       http.ResponseWriter
	r       *http.Request
}

func startServers(t *testing.T) *servers {
	s := &servers{t: t}
	serve(t, s)
	return s
}

// serve runs a handler on the ports of all pools, until the test ends.
func serve(t *testing.T, h http.Handler) {
	web := &http.Server{Handler: h, Protocols: new(http.Protocols)}
	web.Protocols.SetHTTP1(true)
	web.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(func() { web.Close() })

	pages := must.Get(net.Listen("tcp", host+":8000"))
	go func() { _ = web.Serve(pages) }()

	scripts := must.Get(net.Listen("tcp", host+":9000"))
	t.Cleanup(func() { scripts.Close() })
	go func() { _ = fcgi.Serve(scripts, h) }()
}

func (s *servers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id, err := strconv.ParseInt(r.Header.Get("Mark"), 10, 64)
	if err != nil {
		s.t.Errorf("a server got %s without a mark: %v", r.URL, r.Header)
		return
	}

	m := markOf(id)
	if r.URL.Path != m.path() {
		s.t.Errorf("%v: the server got the path %s", m, r.URL.Path)
	}

	w.Header().Set("Content-Type", "text/plain")
	w.Header().Set("Server-Mark", m.text())
	m.serve(call{m, s, w, r})
}

// checkUpload judges the result of reading an upload. A canceled one may break off, but must not look whole then.
func (c call) checkUpload(got []byte, err error) {
	want := c.upload()

	// FastCGI has no error for a short body: the script compares the length.
	brokeOff := err != nil || int64(len(got)) < c.r.ContentLength
	if brokeOff && c.cancels {
		want = want[:min(len(got), len(want))]
		err = nil
	}

	if err := errors.Join(err, compare(got, want)); err != nil {
		c.servers.t.Errorf("%v at the server: %v", c.mark, err)
	} else if !brokeOff {
		c.servers.uploads.Add(1)
	}
}
