package console

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

// dist holds the files of the console's web app, which are built from web/.
//
//go:embed dist
var dist embed.FS

// A page serves the web app's built files, keyed by URL path.
type page map[string]file

type file struct {
	media, etag   string
	plain, packed []byte
}

// builtPage returns the page, which all consoles of a process share.
var builtPage = sync.OnceValue(newPage)

// newPage loads the embedded files and compresses each once. It works in memory only, so nothing can fail.
func newPage() page {
	p := page{}
	_ = fs.WalkDir(dist, "dist", func(name string, entry fs.DirEntry, _ error) error {
		if entry.IsDir() {
			return nil
		}

		plain, _ := dist.ReadFile(name)
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(plain)
		_ = w.Close()
		p[strings.TrimPrefix(name, "dist")] = file{mime.TypeByExtension(path.Ext(name)), `W/"` + digest(string(plain)) + `"`, plain, packed.Bytes()}

		return nil
	})

	p["/"] = p["/index.html"]
	return p
}

func (p page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f, ok := p[r.URL.Path]
	if !ok || r.Method != http.MethodGet && r.Method != http.MethodHead {
		refuse(w, control.NotFound("", "%s %s: no such request", r.Method, r.URL.Path))
		return
	}

	h := w.Header()
	content := f.plain
	h.Set("Content-Type", f.media)
	h.Set("Cache-Control", "no-cache")
	h.Set("ETag", f.etag)
	h.Set("Vary", "Accept-Encoding")

	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		content = f.packed
	}

	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}
