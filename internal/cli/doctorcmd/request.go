package doctorcmd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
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
		d.text(ui.Plain, d.say(c.URL+" was served through "+c.Name()+":",
			"经 "+c.Name()+" 访问 "+c.URL+" 成功："))

		for _, w := range passed {
			text := d.say("to "+w.From, "来自 "+w.From)
			if w.ByRouter {
				text += d.say(", by way of the router "+w.Router.String(), "，经路由器 "+w.Router.String())
			}
			d.labelled(ui.Cell{Text: "  -"}, 4, ui.Cell{Text: text})
		}
	}
}

// suggestions prints the lines that would give more virtual servers a client_check. It never wraps one, so that it can be pasted.
func (d *doctorPage) suggestions(list []examine.Suggestion) {
	if len(list) == 0 {
		return
	}

	d.blank()
	d.text(ui.Bold, d.say("To have another machine test the VIP as a client, add these lines:", "如需让另一台机器以客户端身份测试 VIP，请添加以下配置："))

	for _, s := range list[:min(len(list), mostOfAKind)] {
		place := fmt.Sprintf("%s:%d", filepath.Base(s.File), s.Line)
		d.labelled(ui.Cell{Text: "  -"}, 4, ui.Cell{Text: d.say("to "+s.VirtualServer+" ("+place+")", s.VirtualServer+"（"+place+"）")})

		for _, line := range s.Lines {
			d.err = cmp.Or(d.err, d.p.Printf("      %s\n", line))
		}
	}

	if more := len(list) - mostOfAKind; more > 0 {
		d.more(more)
	}

	d.text(ui.Plain, d.say(`They are untested. "drover doctor --request URL" tries one.`, `这些配置未经测试，可用 "drover doctor --request URL" 先试一下。`))
}
