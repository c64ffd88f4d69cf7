package rules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestSCTPMessages(t *testing.T) {
	k, err := ParseService("sctp/192.0.2.100:3868")
	must.NoError(t, err)

	_, known := ConnectionFilter{State: "c-echoed"}.matcher()
	_, unknown := ConnectionFilter{State: "open"}.matcher()
	advise := func(p lvs.Protocol) string {
		return explanationOf(datapath.Query{Protocol: p}, &datapath.Explanation{Outcome: datapath.Counter{Verdict: "pass", Name: "no_connection"}}).Advice
	}
	for name, row := range map[string]struct {
		got    any
		ending string
	}{
		"a timeout":         {setTimeout(&lvs.ServiceTimeouts{}, k, "established", "1h"), "those of SCTP are fixed, as in ip_vs"},
		"a state":           {known, "<nil>"},
		"no state":          {unknown, "SYNACK, INIT1, INIT, C-SENT, C-REPLIED, C-WAIT, COOKIE, C-ECHOED, S-SENT, S-RECEIVED, S-ACK-SENT, REJECTED, CLOSED"},
		"no association":    {advise(lvs.SCTP), "answers with an ABORT or an ICMP error"},
		"no TCP connection": {advise(lvs.TCP), "answers with a reset"},
	} {
		if got := fmt.Sprint(row.got); !strings.HasSuffix(got, row.ending) {
			t.Errorf("%s: got %q, want it to end with %q", name, got, row.ending)
		}
	}
}
