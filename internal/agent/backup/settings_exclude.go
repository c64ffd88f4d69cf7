package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/text/glob"
)

func readExclude(c *Config, l *keyword.Line) error {
	patterns, err := l.Texts()
	for _, p := range patterns {
		p = filepath.Clean(p)
		if _, err := glob.Parse(p); err != nil {
			return fmt.Errorf("%q: %w", p, err)
		}

		if !filepath.IsAbs(p) && strings.Contains(p, "/") {
			return fmt.Errorf("%q: expected a name such as *.log, or a path that begins with /", p)
		}

		c.Exclude = append(c.Exclude, p)
		l.Later(func() {
			if doubt := c.doubtAbout(p); doubt != "" {
				l.Warn("%q: %s", p, doubt)
			}
		})
	}

	return err
}

// doubtAbout returns why an exclude pattern probably leaves out nothing, or "".
func (c *Config) doubtAbout(pattern string) string {
	if doubt := glob.DoubtBytes(pattern); doubt != "" || !filepath.IsAbs(pattern) {
		return doubt
	}

	for _, folder := range c.Folders {
		if _, inside := glob.CutFolder(pattern, resolve(folder)); inside {
			return ""
		}
	}

	for _, folder := range c.Folders {
		if rest, inside := glob.CutFolder(pattern, folder); inside {
			return fmt.Sprintf("%s is backed up under its real path: write %s", folder, resolve(folder)+rest)
		}
	}

	literal := pattern
	for strings.ContainsAny(literal, `*?[\`) {
		literal = filepath.Dir(literal)
	}

	if _, err := os.Lstat(literal); os.IsNotExist(err) { // what exists may be the target of a link, which is excluded on purpose
		return "it is in none of the folders: write the whole path"
	}

	return ""
}
