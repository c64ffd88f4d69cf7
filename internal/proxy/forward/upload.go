package forward

import (
	"io"

	"github.com/drover-lvs/drover/internal/proxy/http1"
)

// An upload is the goroutine that sends a large body to an HTTP/1.1 server.
type upload struct {
	conn *http1.Conn
	done chan struct{}
}

// startUpload sends x.wire and the rest of the body on another goroutine, as the server may answer at any time.
// Call endUpload.
func (x *exchange) startUpload(conn *http1.Conn, chunked bool) {
	var rest io.Reader = &x.in
	if x.in.spooled != nil {
		rest, _ = x.in.whole()
	} else {
		x.in.streamed = true
	}

	done := make(chan struct{})
	x.in.upload = &upload{conn, done}
	conn.BeginUpload()

	go func() {
		defer close(done)
		defer conn.EndUpload()

		x.writeRequest(conn, rest, chunked)
	}()
}

// writeRequest writes x.wire and then rest, until rest ends or either side fails.
func (x *exchange) writeRequest(conn *http1.Conn, rest io.Reader, chunked bool) {
	buffer := copyBuffers.Get().(*[copySize]byte)
	defer copyBuffers.Put(buffer)

	part := x.wire
	last := false
	for {
		if _, err := conn.Write(part); err != nil || last {
			return
		}

		n, err := rest.Read(buffer[:])
		last = err == io.EOF
		if err != nil && !last {
			conn.Abort() // the server must not take the body for complete
			return
		}

		part = buffer[:n]
		if chunked {
			x.wire = x.appendBody(x.wire[:0], part, true, last)
			part = x.wire
		}
	}
}

// endUpload cuts the attempt's upload off, if it has one, and waits for its goroutine.
func (b *requestBody) endUpload() {
	if b.upload != nil && b.upload.conn.Uploading() {
		// The goroutine may be blocked on the server or on the client.
		b.upload.conn.Abort()
		b.stop()
	}

	b.awaitUpload()
}

// awaitUpload waits until the attempt's upload, if it has one, is complete or has failed.
func (b *requestBody) awaitUpload() {
	if b.upload != nil {
		<-b.upload.done
		b.upload = nil
	}
}
