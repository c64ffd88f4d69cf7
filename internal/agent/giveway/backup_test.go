package giveway

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

func TestRunBackup(t *testing.T) {
	backup := sqlconn.Row{"id": "7"}
	client := sqlconn.Row{"id": "8"}
	locked := BackupLock{Session: 7}
	recopying := BackupLock{Session: 7, Recopying: &Table{"shop", "orders"}}

	for name, test := range map[string]struct {
		lock    BackupLock
		waiting []sqlconn.Row
		want    string
	}{
		"another backup's lock":   {BackupLock{}, []sqlconn.Row{backup, client}, "0s: <nil>"},
		"only the backup waits":   {recopying, []sqlconn.Row{backup}, "0s: <nil>"},
		"work of each attempt":    {locked, []sqlconn.Row{client}, "4.9s: <nil>"},
		"behind a long statement": {locked, []sqlconn.Row{backup, client}, "1.2s: the site's queries had to wait for a lock"},
		"rebuilt table":           {recopying, []sqlconn.Row{client}, `1.2s: the site's queries had to wait for the table "shop.orders"`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				running, stop := context.WithCancel(t.Context())
				defer stop()

				work := func() error {
					select {
					case <-running.Done():
					case <-time.After(5*time.Second + pollInterval/2):
					}
					return running.Err()
				}

				g := Guard(func(context.Context, string) ([]sqlconn.Row, error) { return test.waiting, nil })
				longest, err := g.RunBackup(t.Context(), BackupJob{Do: work, Lock: func() BackupLock { return test.lock }, Stop: stop})

				if got := fmt.Sprint(longest, ": ", err); got != test.want {
					t.Errorf("\n got %s\nwant %s", got, test.want)
				}
			})
		})
	}
}
