package replica

import (
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/text/glob"
)

// CurrentLink is the link to the current release, in a tree that has releases.
const CurrentLink = "current"

// Rules are the settings of a tree on one server.
type Rules struct {
	Name        string
	Path        string
	Work        string // the folder for the trash and for files on their way
	Origin      string // until a Claim is stored
	Merge       bool   // every server sends
	Shared      bool   // every server deletes too; needs Merge
	Keep        bool   // local changes stay until Heal is called
	Failover    bool   // the origin moves by itself
	Releases    int    // how many releases the tree keeps; 0: it has none
	Exclude     []Pattern
	MaxDelete   int // percent of the files, within an hour
	FreeDeletes int // this many deletions are allowed whatever their share
	Trash       time.Duration
	TrashSize   int64 // bytes; 0: a tenth of its file system
	Rescan      time.Duration
	AllowSetuid []uint32 // the users whose setuid files may arrive
	AllowSetgid []uint32 // the groups whose setgid files may arrive
}

// A Pattern matches paths to exclude. It is a glob.Pattern for a name at any depth, or a slash and a glob.Pattern for a
// path from the top of the tree.
//
// Servers compare their patterns in this form. So a version that reads [!a] the wrong way round has
// other terms, and the tree waits until all servers agree.
type Pattern string

// ParsePattern validates and normalizes a shell pattern. One with a slash matches from the top of the tree, but a
// trailing slash is ignored.
func ParsePattern(text string) (Pattern, error) {
	p := strings.TrimSuffix(text, "/")
	inner := strings.TrimPrefix(p, "/")
	if strings.Contains(p, "**") || !disk.ValidPath(inner) || inner == disk.Top {
		return "", fmt.Errorf("%q: expected a pattern such as *.tmp or /var/cache; ** and .. don't work", text)
	}

	parsed, err := glob.Parse(inner)
	if err != nil {
		return "", fmt.Errorf("%q: %w", text, err)
	}

	if strings.Contains(p, "/") {
		parsed = "/" + parsed
	}

	return Pattern(parsed), nil
}

// ownPrefix begins the names of Drover's own files, such as the folder in which a restore is prepared.
const ownPrefix = ".drover-"

// Excludes reports whether a path, or a folder that it is in, is left out.
func (r *Rules) Excludes(name string) bool {
	if strings.HasPrefix(name, ownPrefix) || strings.Contains(name, "/"+ownPrefix) {
		return true
	}

	for ; name != disk.Top && len(r.Exclude) > 0; name = path.Dir(name) {
		for _, p := range r.Exclude {
			pattern, fromTop := strings.CutPrefix(string(p), "/")
			subject := name
			if !fromTop {
				subject = path.Base(name)
			}
			if glob.Pattern(pattern).Match(subject) {
				return true
			}
		}
	}

	return false
}

// tooMany reports whether a deletion needs an operator's confirmation: it removes more than
// FreeDeletes files, and more than MaxDelete percent of the total.
func (r *Rules) tooMany(deleted, total int) bool {
	return deleted > r.FreeDeletes && deleted*100 > total*r.MaxDelete
}
