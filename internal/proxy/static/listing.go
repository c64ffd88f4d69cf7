package static

import (
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/proxy/route"
)

// mostListed is how many entries of a folder List reads.
const mostListed = 10_000

func (t tree) listing(name string) (File, error) {
	name = strings.TrimSuffix(path.Clean(name), "/") + "/"

	folder, err := t.open(name)
	if errors.Is(err, syscall.EISDIR) { // the helper hands out no folder
		err = fs.ErrPermission
	}
	if err != nil {
		return File{}, err
	}

	return File{Kind: Listing, Content: folder, opened: folder, Served: route.Served{Name: name}}, nil
}

// List returns a page with links to the entries of a Listing, apart from the entries that are never sent.
func (f *File) List(title string, hideSources bool) (string, error) {
	entries, err := f.opened.ReadDir(mostListed)
	if err != nil && err != io.EOF {
		return "", err
	}

	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	var page strings.Builder
	fmt.Fprintf(&page, "<!DOCTYPE html>\n<title>Index of %s</title>\n<h1>Index of %[1]s</h1>\n<pre><a href=\"../\">../</a>\n",
		html.EscapeString(title))

	for _, e := range entries {
		name := e.Name()
		slash := ""
		if e.IsDir() {
			slash = "/"
		}
		if !Hidden(name) && (e.IsDir() || !hideSources || !route.IsSource(name)) {
			fmt.Fprintf(&page, "<a href=\"./%s\">%s</a>\n",
				html.EscapeString(url.PathEscape(name)+slash), html.EscapeString(name+slash))
		}
	}

	if len(entries) == mostListed {
		fmt.Fprintf(&page, "The list ends after %d entries.\n", mostListed)
	}

	return page.String() + "</pre>\n", nil
}
