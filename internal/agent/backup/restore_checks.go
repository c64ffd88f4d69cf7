package backup

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/swap"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// livePath returns where a path of the backup is now, and the backed-up folder that holds it. The
// administrator may have moved that folder and left a link.
func (r *restore) livePath(target string) (live, liveRoot string) {
	root := rootOf(r.chain.last(), target)
	liveRoot = resolve(root)
	return liveRoot + target[len(root):], liveRoot
}

// checkReplace returns an error if the live file or folder at target can't be replaced with an
// exact copy of the backup's, for example because only root can restore its owner. It changes
// nothing.
func (r *restore) checkReplace(m tree.Manifest, target string) error {
	if r.Into != "" {
		return nil
	}

	live, _ := r.livePath(target)

	// The site controls the links below the backed-up folder. Such a link must not make root write elsewhere.
	if parent := filepath.Dir(live); resolve(parent) != parent {
		return fmt.Errorf("%q now leads through a symbolic link: restore the folder that holds the link", parent)
	}

	// A user who names an unchanged link probably wants the link's target restored.
	link, err := os.Readlink(live)
	unchangedLink := err == nil && link == string(m[target].Link)
	if unchangedLink && r.Folder != "" {
		return fmt.Errorf("%q is only a link, and has not changed: %s", target, r.linkHint(m, target))
	}

	if uid := os.Geteuid(); uid != 0 {
		for path, item := range m {
			if item.UID != uid && tree.Within(path, target) {
				return fmt.Errorf("%q belongs to uid %d, and only root can restore that: run this as root, or use --into",
					path, item.UID)
			}
		}
	}

	return swap.Check(live)
}
