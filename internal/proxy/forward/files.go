package forward

import (
	"cmp"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// openFlags keep a FIFO from blocking the open.
const openFlags = os.O_RDONLY | syscall.O_NONBLOCK

// serveFile answers from a local folder.
func (x *exchange) serveFile(match *route.Match) {
	files, reads := x.actions.Files, x.request.Method == http.MethodGet || x.request.Method == http.MethodHead
	if !reads && files.PHP == "" && !files.RerouteIndex && files.NoIndex == "" {
		x.refuseWrite()
		return
	}
	file, err := static.Open(match, &x.request)
	if file.Content != nil {
		defer file.Content.Close()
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
	switch _, noRoot := errors.AsType[static.RootError](err); {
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
	info := file.Info
	x.out.Header().Set("Etag", `"`+strconv.FormatInt(info.ModTime().Unix(), 16)+"-"+strconv.FormatInt(info.Size(), 16)+`"`)
	x.out.Header().Set("Content-Type", cmp.Or(static.Type(file.Name, x.actions.Files), "application/octet-stream"))
	x.out.own = true
	http.ServeContent(&x.out, x.Request, file.Name, info.ModTime(), file.Content)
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

// withoutCharset removes the charset that package mime adds to text. Browsers would prefer it to the file's own, such as GBK.
func withoutCharset(contentType string) string {
	return strings.TrimSuffix(contentType, "; charset=utf-8")
}
