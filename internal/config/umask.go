package config

import (
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

var umaskBits = map[string]fs.FileMode{
	"IRUSR": 0o400,
	"IWUSR": 0o200,
	"IXUSR": 0o100,
	"IRGRP": 0o040,
	"IWGRP": 0o020,
	"IXGRP": 0o010,
	"IROTH": 0o004,
	"IWOTH": 0o002,
	"IXOTH": 0o001,
}

// ParseUmask parses a number as C writes it, such as 022, or names of bits, such as "IWGRP | IWOTH".
func ParseUmask(text string) (fs.FileMode, error) {
	if number, err := strconv.ParseUint(text, 0, 9); err == nil {
		return fs.FileMode(number), nil
	}

	var mask fs.FileMode
	for name := range strings.SplitSeq(text, "|") {
		bit, ok := umaskBits[strings.TrimSpace(name)]
		if !ok {
			return 0, fmt.Errorf("%q: expected a number from 0 to 0777, or bits such as IWGRP|IWOTH", text)
		}
		mask |= bit
	}
	return mask, nil
}

func (b *Builder) readUmask(s *syntax.Statement) {
	mask, err := ParseUmask(joined(s.Values()))
	if err != nil { // no error, because older releases accepted any text
		b.Warn(s.At, s.Keyword(), "%v: it is ignored", err)
		return
	}
	ownProcess(b).Umask = &mask
}
