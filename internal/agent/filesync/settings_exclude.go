package filesync

import (
	"cmp"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/text/glob"
)

func readExclude(t *Tree, l *keyword.Line) error {
	texts, err := l.Texts()
	for _, text := range texts {
		p, err := replica.ParsePattern(text)
		if err != nil {
			return err
		}

		t.Exclude = append(t.Exclude, p)
		l.Later(func() {
			if doubt := cmp.Or(glob.Doubt(text), t.pathInFront(string(p))); doubt != "" {
				l.Warn("%q: %s", text, doubt)
			}
		})
	}

	return err
}

// pathInFront returns a warning if an exclude pattern begins with the tree's own path, and otherwise "".
func (t *Tree) pathInFront(pattern string) string {
	rest, ok := glob.CutFolder(pattern, t.Path)
	if !ok || rest == "" || t.Path == "" || strings.ContainsAny(pattern[1:2], "*?[") { // /*/cache would match any tree's path
		return ""
	}

	if _, err := os.Lstat(t.Path + t.Path); err == nil { // the tree /www may well hold a folder www
		return ""
	}

	return "a path counts from the top of the tree: write " + rest
}
