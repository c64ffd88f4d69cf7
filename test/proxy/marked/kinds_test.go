package marked

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// A feature is something that only some clients can do.
type feature int

const (
	chunks feature = 1 << iota // bodies without a length, and trailers
	upgrades
)

// A kind is a row of the table of requests.
type kind struct {
	name   string
	pools  []string // the first segment of the path is one of these
	needs  feature
	shared bool // the response's body is one of sharedBodies

	// prepare changes the request, which begins as a GET. It may be nil.
	prepare func(mark, *http.Request)
	// serve answers at the server.
	serve func(call)
	// check judges the response, whose body has been read.
	check func(mark, *http.Response, []byte) error
}

var (
	allPools  = []string{"http1", "http2", "fastcgi", "buffered"}
	httpPools = []string{"http1", "http2"}
	stored    = []string{"cached", "files"}
)

var kinds = []kind{
	{name: "download", pools: allPools, serve: sendWhole, check: isWhole},
	{name: "chunked download", pools: allPools, serve: sendChunks, check: isWhole},
	{name: "HEAD", pools: allPools, prepare: askForHead, serve: sendWhole, check: isHead},
	{name: "range", pools: allPools, prepare: askForRange, serve: sendWhole, check: isRange},
	{name: "gzip", pools: allPools, prepare: askForGzip, serve: sendChunks, check: isWhole},
	{name: "upload", pools: allPools, prepare: post, serve: receive, check: isWhole},
	{name: "chunked upload", pools: allPools, needs: chunks, prepare: postChunks, serve: receive, check: isWhole},
	{name: "trailers", pools: httpPools, needs: chunks, prepare: postTrailer, serve: echoTrailer, check: hasTrailer},
	{name: "stored", pools: stored, shared: true, serve: sendCacheable, check: isWhole},
	{name: "stored range", pools: stored, shared: true, prepare: askForRange, serve: sendCacheable, check: isRange},
	{name: "stored gzip", pools: stored, shared: true, prepare: askForGzip, serve: sendCacheable, check: isWhole},
	{name: "X-Accel-Redirect", pools: allPools, shared: true, serve: redirectToFile, check: isWhole},
	{name: "tunnel", pools: []string{"http1"}, needs: upgrades, prepare: askForTunnel, serve: tunnel, check: isTunnel},
	{name: "tunnel after a body", pools: []string{"http1"}, needs: upgrades, prepare: postForTunnel, serve: receiveAndTunnel, check: isTunnel},
	{name: "early answer", pools: allPools, prepare: post, serve: acceptEarly, check: isAccepted},
}

func askForHead(_ mark, r *http.Request) { r.Method = http.MethodHead }
func askForGzip(_ mark, r *http.Request) { r.Header.Set("Accept-Encoding", "gzip") }

func askForRange(m mark, r *http.Request) {
	first, last := m.span()
	r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", first, last))
}

// span returns the offsets of a range's first and last byte.
func (m mark) span() (first, last int) {
	size := len(m.download())
	first = int(m.id) % size
	return first, (first + size) / 2
}

func askForTunnel(_ mark, r *http.Request) {
	r.Header.Set("Connection", "Upgrade")
	r.Header.Set("Upgrade", "marked")
}

func post(m mark, r *http.Request) {
	body := m.upload()
	r.Method = http.MethodPost
	r.ContentLength = int64(len(body))

	// An HTTP/2 client sends a request again that a GOAWAY has declared unread.
	r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(m.source(body)), nil }
	r.Body, _ = r.GetBody()
}

func postForTunnel(m mark, r *http.Request) {
	post(m, r)
	askForTunnel(m, r)
}

func postChunks(m mark, r *http.Request) {
	post(m, r)
	r.ContentLength = -1
}

func postTrailer(m mark, r *http.Request) {
	postChunks(m, r)
	r.Trailer = http.Header{"Last-Mark": {m.text()}}
}

func sendWhole(c call) { http.ServeContent(c.w, c.r, "", time.Time{}, bytes.NewReader(c.download())) }

func sendChunks(c call) {
	body := c.download()
	for part := range slices.Chunk(body, 1+len(body)/3) {
		_, _ = c.w.Write(part) // the client reports what it lacks
		c.w.(http.Flusher).Flush()
	}
}

func sendCacheable(c call) {
	c.w.Header().Set("Cache-Control", "public, max-age=2")
	sendWhole(c)
}

func redirectToFile(c call) { c.w.Header().Set("X-Accel-Redirect", fmt.Sprint("/files/", c.body)) }

func receive(c call) {
	c.checkUpload(io.ReadAll(c.r.Body))
	sendWhole(c)
}

func acceptEarly(c call) {
	_ = http.NewResponseController(c.w).EnableFullDuplex() // only HTTP/1 needs it
	c.w.Header().Set("Content-Length", fmt.Sprint(len(c.text())))
	c.w.WriteHeader(http.StatusAccepted)
	fmt.Fprint(c.w, c.text())
	c.w.(http.Flusher).Flush()

	c.checkUpload(io.ReadAll(c.r.Body))
}

func receiveAndTunnel(c call) {
	c.checkUpload(io.ReadAll(c.r.Body))
	tunnel(c)
}

func echoTrailer(c call) {
	c.checkUpload(io.ReadAll(c.r.Body))

	c.w.Header().Set("Trailer", "Last-Mark")
	sendChunks(c)
	c.w.Header().Set("Last-Mark", c.r.Trailer.Get("Last-Mark"))
}

// tunnel takes the upload after the switch, and then sends the download.
func tunnel(c call) {
	conn, buffered, err := http.NewResponseController(c.w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()

	fmt.Fprintf(conn, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: marked\r\nServer-Mark: %d\r\n\r\n", c.id)

	body := make([]byte, len(c.upload()))
	n, err := io.ReadFull(buffered, body)
	c.checkUpload(body[:n], err)

	_, _ = conn.Write(c.download()) // the client reports what it lacks
}

func is(r *http.Response, status int, got, want []byte) error {
	if r.StatusCode != status {
		return fmt.Errorf("got status %d, want %d", r.StatusCode, status)
	}
	return compare(got, want)
}

func isWhole(m mark, r *http.Response, body []byte) error {
	return is(r, http.StatusOK, body, m.download())
}

func isAccepted(m mark, r *http.Response, body []byte) error {
	return is(r, http.StatusAccepted, body, []byte(m.text()))
}

func isTunnel(m mark, r *http.Response, body []byte) error {
	return is(r, http.StatusSwitchingProtocols, body, m.download())
}

func isRange(m mark, r *http.Response, body []byte) error {
	first, last := m.span()
	return is(r, http.StatusPartialContent, body, m.download()[first:last+1])
}

func isHead(m mark, r *http.Response, body []byte) error {
	if want := int64(len(m.download())); r.ContentLength != want {
		return fmt.Errorf("got the length %d, want %d", r.ContentLength, want)
	}
	return is(r, http.StatusOK, body, nil)
}

func hasTrailer(m mark, r *http.Response, body []byte) error {
	if got := r.Trailer.Get("Last-Mark"); got != m.text() {
		return fmt.Errorf("got status %d with the trailer %q", r.StatusCode, got)
	}
	return isWhole(m, r, body)
}
