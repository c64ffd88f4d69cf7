package backup

import (
	"testing"
	"time"
)

func TestLacksLogs(t *testing.T) {
	copies := &MariaDB{LogsEvery: time.Hour}

	for name, row := range map[string]struct {
		database *MariaDB
		shipped  time.Time
		want     bool
	}{
		"only files":               {},
		"binlog_every never":       {database: &MariaDB{}},
		"before the first copy":    {database: copies, want: true},
		"one copy has failed":      {database: copies, shipped: time.Now().Add(-2 * time.Hour)},
		"three copies have failed": {database: copies, shipped: time.Now().Add(-4 * time.Hour), want: true},
	} {
		p := part{config: Config{MariaDB: row.database}, shipped: row.shipped}
		if got := p.LacksLogs(); got != row.want {
			t.Errorf("%s: got %v, want %v", name, got, row.want)
		}
	}
}
