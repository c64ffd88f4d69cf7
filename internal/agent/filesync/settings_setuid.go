package filesync

import (
	"fmt"
	"os/user"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

func readUsers(l *keyword.Line) ([]uint32, error) {
	return readIDs(l, "user", func(name string) string {
		if u, err := user.Lookup(name); err == nil {
			return u.Uid
		}
		return name
	})
}

func readGroups(l *keyword.Line) ([]uint32, error) {
	return readIDs(l, "group", func(name string) string {
		if g, err := user.LookupGroup(name); err == nil {
			return g.Gid
		}
		return name
	})
}

func readIDs(l *keyword.Line, kind string, number func(name string) string) (ids []uint32, _ error) {
	names, err := l.Texts()
	for _, name := range names {
		id, err := strconv.ParseUint(number(name), 10, 32)
		if err != nil {
			return nil, fmt.Errorf("%q: expected a %s of this machine, or a number", name, kind)
		}
		ids = append(ids, uint32(id))
	}

	return ids, err
}

// SetuidWarnings walks the trees, and returns a warning for each that has files which its own rules refuse.
func (c *Config) SetuidWarnings() (warnings []string) {
	for _, t := range c.Trees {
		if names := t.Refused(); names != nil {
			warnings = append(warnings, fmt.Sprintf("tree %s: setuid and setgid files are not synced, such as %q (%d in all): "+
				"run chmod ug-s on them, or add allow_setuid or allow_setgid", t.Name, names[0], len(names)))
		}
	}

	return warnings
}
