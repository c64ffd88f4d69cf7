// Package static finds the local file that answers a request, and the guards that cover it.
package static

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// Errors returned by Open.
var (
	// ErrNeedsSlash means that the path names a folder that has an answer, and lacks the final slash.
	ErrNeedsSlash = errors.New("is a folder")
	// ErrNoIndex means that the path names a folder for which the request goes to Files.NoIndex.
	ErrNoIndex = errors.New("has no index file")
)

// A RootError means that the folder of "files" can't be opened.
type RootError struct{ error }

func (e RootError) Unwrap() error { return e.error }

// A Kind says how a File answers.
type Kind int

// The kinds.
const (
	Plain   Kind = iota // its content is sent
	Listing             // it is a folder, whose entries are sent
	Script              // Files.PHP runs it
	Index               // the request is rerouted to it
)

// A File answers a request.
type File struct {
	route.Served
	Kind     Kind
	Content  io.ReadSeekCloser // only for Plain and Listing
	Size     int64
	Modified time.Time
	PathInfo string            // of a Script
	Guards   []route.GuardStep // in addition to the guards of the request's match

	opened *os.File // the content, unless its name is known to have no link
}

// Open finds the file for a request whose actions have Files. In a site that runs scripts, it never
// opens the source of one.
func Open(m *route.Match, r *route.Request) (File, error) {
	name := localName(m, r)
	files := m.Actions.Files
	if Hidden(name) && files.PHP == "" {
		return File{}, fs.ErrNotExist
	}

	t := tree{files}
	f, err := t.named(name)
	if errors.Is(err, syscall.EISDIR) {
		f, err = t.folder(name, strings.HasSuffix(r.Path, "/"))
	}
	if err != nil && files.Fallback != "" && isMissing(err) {
		f, err = t.file(files.Fallback)
		f.Fallback = true
	}
	if err == nil && f.Kind != Script && Hidden(name) { // the fallback is a plain file
		err = fs.ErrNotExist
	}
	if err == nil && f.Kind != Index {
		err = f.guard(m, r)
	}
	if err != nil {
		f.Close()
		return File{}, cmp.Or(t.checkRoot(), err)
	}

	return f, nil
}

// localName returns the decoded path below the root.
func localName(m *route.Match, r *route.Request) string {
	if m.Actions.ReplacePrefix == nil {
		return m.Path
	}
	name, _ := url.PathUnescape(m.Actions.ServerPath(r)) // the lookup has refused bad escapes
	return name
}

func isMissing(err error) bool {
	return !errors.Is(err, fs.ErrPermission) && !errors.Is(err, ErrNeedsSlash) && !errors.Is(err, ErrNoIndex)
}

// guard sets the file's Guards. It fails for a script's source.
func (f *File) guard(m *route.Match, r *route.Request) error {
	if f.Content != nil && (m.Site.GuardsPaths || m.Site.RunsScripts) {
		e, err := f.resolve(m.Actions.Files)
		if err != nil {
			return err
		}
		mayLeakSource := m.Site.RunsScripts && f.Kind == Plain
		if mayLeakSource && (route.IsSource(f.Name) || route.IsSource(e.Path)) {
			return fs.ErrNotExist
		}

		f.Target = otherName(e, f.Name)
	}

	f.Guards = guards(m, r, f.Served, f.PathInfo)
	return nil
}

// Exists reports whether a decoded path below root is a regular file, or a folder.
func Exists(root, name string, outerLinks bool) (isFile, isFolder bool) {
	e, _ := privsep.Find(root, name, outerLinks) // what can't be found does not exist
	return e.Regular, e.Folder
}

// Hidden reports whether a part of the path begins with a dot, apart from .well-known (RFC 8615).
func Hidden(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(part, ".") && part != ".well-known" {
			return true
		}
	}
	return false
}
