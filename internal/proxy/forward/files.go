package forward

import (
	"cmp"
	"errors"
	"io/fs"
	"mime"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/proxy/static"
)

// openFlags keep a FIFO from blocking the open.
const openFlags = os.O_RDONLY | syscall.O_NONBLOCK

// serveFile sends a file from a local folder.
func (x *exchange) serveFile(match *route.Match) {
	if x.Request.Method != http.MethodGet && x.Request.Method != http.MethodHead {
		x.out.Header().Set("Allow", "GET, HEAD")
		x.refuse(http.StatusMethodNotAllowed)
		return
	}
	file, err := static.Open(match, &x.request)
	_, noRoot := errors.AsType[static.RootError](err)
	switch {
	case errors.Is(err, static.ErrNeedsSlash):
		folder := url.URL{Path: strings.TrimSuffix(x.Path, "/") + "/", RawQuery: x.request.Query}
		x.redirect(folder.String(), http.StatusMovedPermanently)
	case errors.Is(err, fs.ErrPermission) && !noRoot:
		x.refuse(http.StatusForbidden)
	case noRoot, errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.EIO):
		x.Err = err
		x.refuse(http.StatusInternalServerError)
	case err != nil:
		x.refuse(http.StatusNotFound)
	default:
		defer file.Content.Close()
		x.sendFile(&file)
	}
}

// sendFile applies the file's own guards, and sends it.
func (x *exchange) sendFile(file *static.File) {
	switch info := file.Info; {
	case slices.ContainsFunc(file.Guards, func(g route.GuardStep) bool { return g.Refuses }):
		x.refuse(http.StatusForbidden)
	case slices.ContainsFunc(file.Guards, func(g route.GuardStep) bool { return !x.withinLimits(g.Limits) }):
		x.refuse(http.StatusTooManyRequests)
	default:
		x.out.Header().Set("Etag", `"`+strconv.FormatInt(info.ModTime().Unix(), 16)+"-"+strconv.FormatInt(info.Size(), 16)+`"`)
		x.out.Header().Set("Content-Type", fileType(file.Name, x.actions.Files))
		x.out.own = true
		http.ServeContent(&x.out, x.Request, file.Name, info.ModTime(), file.Content)
	}
}

// fileType returns the media type for a file's name. A guess from the content would turn an upload into a page of the site.
func fileType(name string, files *model.Files) string {
	known := mime.TypeByExtension(path.Ext(name))
	if known != plainText { // plain text can't name its encoding
		known = withoutCharset(known)
	}
	return cmp.Or(known, files.DefaultType, "application/octet-stream")
}

// withoutCharset removes the charset that package mime adds to text. Browsers would prefer it to the file's own, such as GBK.
func withoutCharset(contentType string) string {
	return strings.TrimSuffix(contentType, "; charset=utf-8")
}
