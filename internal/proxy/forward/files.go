package forward

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// openFlags keep a FIFO from blocking the open.
const openFlags = os.O_RDONLY | syscall.O_NONBLOCK

var errShortFile = errors.New("the file has become shorter while it was sent")

// serveFile answers from a local folder.
func (x *exchange) serveFile(match *route.Match) {
	files := x.actions.Files
	reads := isGetOrHead(x.request.Method)

	// Other methods are refused at once, unless the path may lead to a script or to another rule.
	onlyStatic := files.PHP == "" && !files.RerouteIndex && files.NoIndex == ""
	if onlyStatic && !reads {
		x.refuseWrite()
		return
	}

	file, err := static.Open(match, &x.request)
	if err == nil {
		defer file.Close()
	}

	switch {
	case errors.Is(err, static.ErrNeedsSlash):
		x.redirect(x.withQuery(strings.TrimSuffix(match.Path, "/")+"/"), http.StatusMovedPermanently)
	case errors.Is(err, static.ErrNoIndex):
		x.reroute(x.actions.NoIndexTo.Expand(&x.request), "")
	case err != nil:
		x.refuseFile(err)
	case file.Kind == static.Index:
		x.reroute(x.withQuery(match.Path+file.Index), "")
	case !x.passGuards(file.Guards):
		// A guard has answered.
	case file.Kind == static.Script:
		x.runScript(&file)
	case !reads:
		x.refuseWrite()
	case file.Kind == static.Listing:
		x.sendListing(match.Path, &file)
	default:
		x.sendFile(&file)
	}
}

// withQuery returns the URI that has a decoded path, and the request's query.
func (x *exchange) withQuery(path string) string {
	return (&url.URL{Path: path, RawQuery: x.request.Query}).String()
}

func (x *exchange) refuseWrite() {
	x.out.Header().Set("Allow", "GET, HEAD")
	x.refuse(http.StatusMethodNotAllowed)
}

// refuseFile answers a request whose file or script can't be used.
func (x *exchange) refuseFile(err error) {
	_, noRoot := errors.AsType[static.RootError](err)

	switch {
	case errors.Is(err, fs.ErrPermission) && !noRoot:
		x.refuse(http.StatusForbidden)
	case noRoot, errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.EIO):
		x.Err = err
		x.refuse(http.StatusInternalServerError)
	default:
		x.refuse(http.StatusNotFound)
	}
}

func (x *exchange) sendFile(file *static.File) {
	h := x.out.Header()
	r := x.Request
	size := file.Size
	modified := file.Modified

	h.Set("Content-Type", cmp.Or(static.Type(file.Name, x.actions.Files), "application/octet-stream"))
	h.Set("Etag", r.Text.Concat(`"`, r.Text.Number(modified.Unix(), 16), "-", r.Text.Number(size, 16), `"`))
	x.out.own = true

	if message.IsConditional(r.Header) {
		var content io.ReadSeeker = file.Content

		// With several ranges, a goroutine may still read after the descriptor has been reused for
		// another file. So a small file is served from a copy.
		if size < static.Small && r.Header.Has("Range") {
			text, _ := io.ReadAll(io.LimitReader(content, size)) // ReadFrom notices a short copy
			content = io.NewSectionReader(bytes.NewReader(text), 0, size)
		}

		message.ServeContent(fileWriter{&x.out}, r, modified, content)
		return
	}

	if modified.Unix() != 0 { // zero means that the time is unknown
		var date [len(http.TimeFormat)]byte
		h.Set("Last-Modified", r.Text.Copy(modified.UTC().AppendFormat(date[:0], http.TimeFormat)))
	}

	h.Set("Accept-Ranges", "bytes")
	h.Set("Content-Length", r.Text.Number(size, 10))
	x.out.WriteHeader(http.StatusOK)

	if r.Method != http.MethodHead {
		content := &io.LimitedReader{R: file.Content, N: size}
		_, _ = fileWriter{&x.out}.ReadFrom(content) // the error is in x.out.err
	}
}

// A fileWriter lets the kernel send a large part of a file.
type fileWriter struct{ *responseWriter }

// ReadFrom cuts the response off if the file has become shorter.
func (w fileWriter) ReadFrom(r io.Reader) (int64, error) {
	if w.replaced {
		return 0, nil
	}

	rest, ok := r.(*io.LimitedReader)
	if !ok {
		return io.Copy(w.responseWriter, r)
	}

	size := rest.N
	n, err := w.send(rest)
	if n < size && w.err == nil {
		w.x.abort(cmp.Or(err, errShortFile))
	}

	return n, err
}

// send copies rest to the client. It stops without an error if the file ends early.
func (w fileWriter) send(rest *io.LimitedReader) (written int64, err error) {
	if rest.N < static.Small || !w.canSplice() {
		buffer := copyBuffers.Get().(*[copySize]byte)
		defer copyBuffers.Put(buffer)
		return io.CopyBuffer(w.responseWriter, rest, buffer[:])
	}

	size := rest.N
	for written < size && err == nil {
		// Each part has its own timeout. A part may be larger if the socket takes it without blocking.
		partSize := max(maxPerWrite, w.x.peer.gauge().Room())
		rest.N = min(size-written, partSize)

		var n int64
		n, err = toSocket(w).ReadFrom(rest)
		if err == nil && rest.N > 0 {
			return written + n, nil
		}

		written += n
		w.err = err
	}

	return written, err
}

func (x *exchange) sendListing(path string, folder *static.File) {
	text, err := folder.List(path, x.actions.Site.RunsScripts)
	if err != nil {
		x.refuseFile(err)
		return
	}

	x.out.own = true
	sendPage(&x.out, http.StatusOK, page{body: text, contentType: "text/html; charset=utf-8"})
}

// withoutCharset removes the charset that package mime adds to text. Browsers would prefer it to
// the file's own, such as GBK.
func withoutCharset(contentType string) string {
	return strings.TrimSuffix(contentType, "; charset=utf-8")
}
