package failover

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

func TestScriptTimeout(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		seconds string
		timeout time.Duration
		healthy bool
	}{{"30", 0, false}, {"0.1", time.Minute, true}} { // without a timeout, the interval is one
		s := vrrpconf.TrackScript{Script: &syntax.Script{Command: []string{"/bin/sleep", row.seconds}}, Interval: time.Millisecond, Timeout: row.timeout}
		if healthy, why := tryScript(t.Context(), &s, &config.Global{}); healthy != row.healthy {
			t.Errorf("%+v: %s", row, why)
		}
	}
}
