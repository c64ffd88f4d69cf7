package backup

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

func TestVanishedBackups(t *testing.T) {
	for name, row := range map[string]struct {
		readings []string // the IDs in each
		lost     bool
	}{
		"a new repository":      {[]string{"", "", "a"}, false},
		"pruned":                {[]string{"a b", "c"}, false},
		"moved away":            {[]string{"a b", ""}, true},
		"a new backup hides it": {[]string{"a b", "", "c"}, true},
		"the folder is back":    {[]string{"a b", "", "c", "a b"}, false},
		"emptied a second time": {[]string{"a", "", "c", "", "c"}, true},
	} {
		var v vanished
		var before *catalog.Catalog

		for _, ids := range row.readings {
			now := &catalog.Catalog{}
			for id := range strings.FieldsSeq(ids) {
				b := &catalog.Backup{}
				b.ID = id
				now.Backups = append(now.Backups, b)
			}

			v.update(before, now)
			before = now
		}

		if err := v.err("/srv"); (err != nil) != row.lost {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
