package doctorcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
)

// examineWithRequest has the running director examine itself, and send the request of --request.
func examineWithRequest(ctx context.Context, url string) (*examine.Report, error) {
	client, err := local.Director()
	if err == nil {
		var r *examine.Report
		r, err = client.DoctorWithRequest(ctx, url)
		if err == nil {
			return r, nil
		}
	}

	return nil, fmt.Errorf("--request needs a running director that has the service: %w", err)
}

// requests prints the ways on which requests have passed.
func (d *doctorPage) requests(checks []status.ClientCheck) {
	for i := range checks {
		c := &checks[i]
		passed := slices.DeleteFunc(slices.Clone(c.Ways), func(w status.RequestWay) bool { return w.Passed.IsZero() })
		if len(passed) == 0 || c.Rounds == 0 || len(c.Failures)+len(c.Unreached) > 0 {
			continue
		}

		d.blank()
		d.text(ui.Plain, d.say(c.URL+" was served through "+c.Service.String()+":",
			"经 "+c.Service.String()+" 访问 "+c.URL+" 成功："))

		for _, w := range passed {
			text := d.say("to "+w.From, "来自 "+w.From)
			if w.ByRouter {
				text += d.say(", by way of the router "+w.Router.String(), "，经路由器 "+w.Router.String())
			}
			d.labelled(ui.Cell{Text: "  -"}, 4, ui.Cell{Text: text})
		}
	}
}
