package verdict

import (
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// snmpGrace is how long snmpd may take to start or restart. Traps wait as long, so none is lost until then.
const snmpGrace = 30 * time.Second

// snmp adds a problem if SNMP is enabled, and snmpd does not serve the director's MIBs.
func (j *judge) snmp() {
	for _, part := range j.Parts {
		s, _ := part.Status.(status.SNMP)
		if s.Error == "" || j.At.Sub(s.Failing) < snmpGrace {
			continue
		}

		code := problem.SNMPUnreachable
		if s.Connected {
			code = problem.SNMPRefused
		}

		j.add(code, s.Failing, status.Values{"reason": s.Error})
	}
}
