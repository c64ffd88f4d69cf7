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
	"strconv"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// openFlags keep a FIFO from blocking the open.
const openFlags = os.O_RDONLY | syscall.O_NONBLOCK

var errFolder = errors.New("is a folder")

// serveFile sends a file from below files.Root. It lists no folder, and follows no link out of the root.
func (x *exchange) serveFile(files *model.Files) {
	if x.Request.Method != http.MethodGet && x.Request.Method != http.MethodHead {
		x.out.Header().Set("Allow", "GET, HEAD")
		x.refuse(http.StatusMethodNotAllowed)
		return
	}
	name := x.Path
	if x.actions.ReplacePrefix != nil {
		name, _ = url.PathUnescape(x.actions.ServerPath(&x.request)) // the lookup has refused bad escapes
	}
	if hidden(name) {
		x.refuse(http.StatusNotFound)
		return
	}
	// The root is opened for each request, as a deployment may replace it or the link to it.
	root, err := os.OpenRoot(files.Root)
	if err != nil {
		x.Err = err
		x.refuse(http.StatusInternalServerError)
		return
	}
	defer root.Close()

	file, info, err := openRegular(root, name)
	if errors.Is(err, errFolder) {
		if file, info, err = openIndex(root, name, files.Index); err == nil && !strings.HasSuffix(x.request.Path, "/") {
			file.Close()
			folder := url.URL{Path: strings.TrimSuffix(x.Path, "/") + "/", RawQuery: x.request.Query}
			x.redirect(folder.String(), http.StatusMovedPermanently)
			return
		}
	}
	if err != nil && files.Fallback != "" && !errors.Is(err, fs.ErrPermission) {
		file, info, err = openRegular(root, files.Fallback)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		x.refuse(http.StatusForbidden)
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, syscall.EIO):
		x.Err = err
		x.refuse(http.StatusInternalServerError)
	case err != nil:
		x.refuse(http.StatusNotFound)
	default:
		defer file.Close()
		x.out.Header().Set("Etag", `"`+strconv.FormatInt(info.ModTime().Unix(), 16)+"-"+strconv.FormatInt(info.Size(), 16)+`"`)
		x.out.Header().Set("Content-Type", fileType(info.Name(), files))
		x.out.own = true
		http.ServeContent(&x.out, x.Request, info.Name(), info.ModTime(), file)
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

// hidden reports whether a part of the path begins with a dot, apart from .well-known (RFC 8615).
func hidden(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(part, ".") && part != ".well-known" {
			return true
		}
	}
	return false
}

func openRegular(root *os.Root, name string) (*os.File, fs.FileInfo, error) {
	file, err := root.OpenFile("./"+strings.TrimLeft(name, "/"), openFlags, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := file.Stat()
	switch {
	case err != nil:
	case info.Mode().IsRegular():
		return file, info, nil
	case info.IsDir():
		err = errFolder
	default:
		err = fs.ErrNotExist
	}
	file.Close()
	return nil, nil, err
}

func openIndex(root *os.Root, folder string, names []string) (file *os.File, info fs.FileInfo, err error) {
	if len(names) == 0 {
		names = []string{"index.html"}
	}
	for _, name := range names {
		if file, info, err = openRegular(root, path.Join(folder, name)); err == nil {
			break
		}
	}
	return file, info, err
}
