package forward

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// Package test/convert compares the other X-Accel headers with nginx.
func TestAccelLimitRate(t *testing.T) {
	for ignored, want := range map[string]time.Duration{model.AccelCharset: 4 * time.Second, model.AccelLimitRate: 0} {
		inMemory(t, ignored, func(r *rig) {
			film := strings.Repeat("x", 500_000)
			r.site.Default.AccelRedirect = new(true)
			r.site.Default.AccelIgnore = []string{ignored}
			r.site.Rules = []model.Rule{{
				When:    []model.Condition{{On: model.Label}},
				Actions: model.Actions{Files: &model.Files{Root: filepath.Dir(r.file("film", film))}},
			}}

			r.addServer(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set(model.AccelRedirect, "/film")
				w.Header().Set(model.AccelLimitRate, "100000")
			})

			start := time.Now()
			r.check("whole", r.get("/").body == film, true)
			r.check("time", time.Since(start).Truncate(time.Second), want)
		})
	}
}
