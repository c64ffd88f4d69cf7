package report

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"

	"github.com/drover-lvs/drover/internal/agent/checkup"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/net/control"
)

// checkupHandler returns the handler that examines this machine for a director, one examination at a time.
func checkupHandler(look func(context.Context, *examine.Report, checkup.Options) error) http.HandlerFunc {
	var running sync.Mutex
	return func(w http.ResponseWriter, r *http.Request) {
		var q wire.Checkup
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, wire.MaxReportSize)).Decode(&q); err != nil {
			http.Error(w, "expected services in JSON", http.StatusBadRequest)
			return
		}

		running.Lock()
		defer running.Unlock()

		var answer wire.Findings
		report := examine.NewReport()
		for _, mode := range []checkup.Mode{checkup.DR, checkup.TUN, checkup.NAT} {
			if vips := q.Services[string(mode)]; len(vips) > 0 {
				if err := look(r.Context(), report, checkup.Options{VIPs: vips, Mode: mode}); err != nil {
					answer.Error = err.Error()
				}
			}
		}

		for i := range min(len(report.Findings), wire.MaxFaults) {
			answer.Faults = append(answer.Faults, status.Fault{
				Code:   report.Findings[i].Code,
				Values: report.Findings[i].Values,
			})
		}

		control.Answer(w, http.StatusOK, answer)
	}
}
