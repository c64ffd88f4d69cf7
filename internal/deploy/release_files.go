package deploy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// A fileComparison compares the owner's folder with the files that the site can change: those that a release would stop
// serving, and those below the writable paths.
type fileComparison struct {
	folder   recipe.Folder
	writable []string
	isFirst  bool // the site can still change all of its code

	unshared map[string]time.Time // the site's files that a release would stop serving, with their times
	own      map[string]time.Time // the owner's files and links
	hashes   map[string]string    // of the site's files that the owner has too; see release-hashes.sh
}

// fileDifferences are the names of the files that differ.
type fileDifferences struct {
	lost     []string // only the site has them
	outdated []string // the site's copy is newer
	replaced []string // the owner's copy is newer, or the only one
	ignored  []string // below a writable path, where the site's copy counts, or its lack of one
}

// compareFiles compares the owner's folder with the files on the releases' origin.
func compareFiles(ctx context.Context, origin plan.Shell, x *recipe.Releaser, folder recipe.Folder) (fileDifferences, error) {
	_, writable := x.Shared()
	c := fileComparison{folder: folder, writable: writable, isFirst: x.Current() == 1}

	var listing, hashes strings.Builder
	if err := origin.Run(ctx, x.ListUnshared(time.Time{}), nil, &listing); err != nil {
		return fileDifferences{}, err
	}
	c.unshared = parseListing(listing.String())

	if err := c.readOwn(); err != nil {
		return fileDifferences{}, err
	}

	if err := origin.Run(ctx, x.Hashes(), c.namesToHash(), &hashes); err != nil {
		return fileDifferences{}, err
	}
	c.hashes = parseHashes(hashes.String())

	return c.differences()
}

// records returns the two fields of each record that ends with NUL. The second is a name.
func records(text, separator string) map[string]string {
	values := map[string]string{}
	for record := range strings.SplitSeq(text, "\x00") {
		if value, name, ok := strings.Cut(record, separator); ok {
			values[path.Clean("/" + name)[1:]] = value
		}
	}

	return values
}

func parseHashes(text string) map[string]string { return records(text, "  ") }

func parseListing(text string) map[string]time.Time {
	times := map[string]time.Time{}
	for name, value := range records(text, " ") {
		seconds, _ := strconv.ParseFloat(value, 64) // a file without a time counts as old
		times[name] = time.UnixMilli(int64(seconds * 1000))
	}

	return times
}

func (c *fileComparison) readOwn() error {
	c.own = map[string]time.Time{}

	return c.folder.Walk(func(name string, entry fs.DirEntry) error {
		info, err := entry.Info()
		if err == nil && !info.IsDir() {
			c.own[name] = info.ModTime()
		}

		return err
	})
}

// writableRoot returns the writable path that has the name, or "".
func (c *fileComparison) writableRoot(name string) string {
	for _, root := range c.writable {
		if strings.HasPrefix(name+"/", root+"/") {
			return root
		}
	}

	return ""
}

func (c *fileComparison) namesToHash() io.Reader {
	var names bytes.Buffer
	for _, root := range c.writable {
		names.WriteString("./" + root + "\x00")
	}

	for name := range c.own {
		if _, onSite := c.unshared[name]; onSite || c.writableRoot(name) != "" {
			names.WriteString("./" + name + "\x00")
		}
	}

	return &names
}

func (c *fileComparison) differences() (d fileDifferences, err error) {
	for _, name := range slices.Sorted(maps.Keys(c.unshared)) {
		if _, isOwn := c.own[name]; !isOwn {
			d.lost = append(d.lost, name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.own)) {
		root := c.writableRoot(name)
		theirTime, onSite := c.unshared[name]

		same, err := c.isSame(name)
		switch {
		case err != nil:
			return d, err
		case same:
		case root != "":
			if c.hashes[root] != "" { // otherwise the site gets its first copy from the owner
				d.ignored = append(d.ignored, name)
			}
		case onSite && theirTime.After(c.own[name]):
			d.outdated = append(d.outdated, name)
		case onSite || c.isFirst:
			d.replaced = append(d.replaced, name)
		}
	}

	return d, nil
}

func (c *fileComparison) isSame(name string) (bool, error) {
	theirs, known := c.hashes[name]
	if !known {
		return false, nil
	}

	file := filepath.Join(c.folder.Path, name)
	if target, err := os.Readlink(file); err == nil {
		return theirs == "@"+target, nil
	}

	ours, err := hashFile(file)
	return ours == theirs, err
}

func hashFile(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}

	hash := sha256.New()
	_, err = io.Copy(hash, f)

	return fmt.Sprintf("%x", hash.Sum(nil)), errors.Join(err, f.Close())
}

// findings returns a finding for each kind of difference. A change of the site's stops the release, unless the owner
// drops it.
func (d fileDifferences) findings(drop bool) (found []survey.Finding) {
	add := func(f survey.Finding, names []string) {
		for _, name := range names {
			f.Files = append(f.Files, strings.ReplaceAll(host.Printable(name), "\n", "?"))
		}
		if len(names) > 0 {
			found = append(found, f)
		}
	}

	if drop {
		add(warning("release", "The release drops these files of the site:"), d.lost)
		add(warning("release", "The release replaces these files of the site with your older copies:"), d.outdated)
	} else {
		const cure = "Copy them into your folder, or name them in a line: writable PATH. To go on without them, pass --drop-files."
		add(stop("", "release", "The site has files that the release lacks. %s", cure), d.lost)
		add(stop("", "release", "The site has changed files after you changed your copies. %s", cure), d.outdated)
	}

	add(warning("release", "Your copies of these files won't be served, because the site owns its writable paths:"), d.ignored)
	add(survey.Finding{Check: "release", Text: "Your folder adds or replaces these files. If the site has changed or deleted one, that is undone:"}, d.replaced)

	return found
}
