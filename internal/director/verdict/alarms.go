package verdict

import (
	"maps"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// alarm adds the problem for a virtual router's alarm. If the adverts show which setting differs, the problem names it.
func (j *judge) alarm(r *status.RouterStatus, a *status.AlarmStatus) {
	code := alarmCodes[a.Problem]
	values := routerValues(r, strings.TrimPrefix(a.What, "two are MASTER, "))
	if m := a.Mismatch; m.Setting != "" {
		maps.Copy(values, problem.MismatchValues(m, r.VRID))

		if m.Foreign {
			code = problem.RouterIDTaken
		} else {
			values["reason"] = values["difference"]
			values["reason"+problem.InChinese] = values["difference"+problem.InChinese]
		}
	}

	j.add(code, a.Since, values)
}
