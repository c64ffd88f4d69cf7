package backup

import (
	"testing"

	"github.com/drover-lvs/drover/test/schemas"
	"github.com/drover-lvs/drover/test/tier"
)

func TestSlowBackupUnderChurn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newShop(t)
	app := schemas.NewApplication(t, s.db.DB)
	app.Churn()

	for _, kind := range []string{"full", "incremental"} {
		s.run(kind)
		app.Report("the " + kind + " backup")
		s.drover("verify")
	}
}
