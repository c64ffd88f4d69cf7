package backup

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/giveway"
)

func TestCopyGivesUpAndNamesTheTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var attempts []time.Duration
		store := func() (mariadb.Packed, error) {
			attempts = append(attempts, time.Since(began))
			return mariadb.Packed{}, &giveway.ConflictError{Tables: []giveway.Table{{Database: "shop", Name: "orders"}}}
		}

		r := &run{Site: &Site{}}
		_, err := r.retryConflicts(t.Context(), store)

		if got, want := fmt.Sprint(attempts), "[0s 3s 15s 1m3s 4m15s]"; got != want {
			t.Errorf("attempts at %s, want %s", got, want)
		}

		for _, want := range []string{"gave way 5 times", "orders", "pause the job"} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q in it", err, want)
			}
		}
	})
}
