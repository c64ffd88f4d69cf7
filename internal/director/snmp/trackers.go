package snmp

import (
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/net/agentx"
)

// trackTables list what instances or sync groups track: interfaces, scripts, files, BFD sessions and processes.
type trackTables [5]*agentx.Table

func newTrackTables(numbers ...uint32) (t trackTables) {
	for i, n := range numbers {
		t[i] = entry(vrrpOID, n)
	}
	return t
}

func (r *routers) addTracked(tables trackTables, index agentx.OID, t *vrrpconf.Track) {
	row := func(t *vrrpconf.Tracked) agentx.Row {
		return agentx.Row{2: r.name(t.Name), 3: agentx.Integer(t.Weight), 4: agentx.Truth(t.Reverse)}
	}
	addEach(tables[0], index, t.Interfaces, func(t *vrrpconf.Tracked) agentx.Row { return row(t)[1:] }) // it has no index column

	for i, list := range [][]vrrpconf.Tracked{t.Scripts, t.Files, t.BFD, t.Processes} {
		addEach(tables[i+1], index, list, row)
	}
}

// trackerTables returns the scripts, files, BFD sessions and processes that VRRP can track. As in
// keepalived, a script or file that no instance tracks has no row.
func (r *routers) trackerTables() []*agentx.Table {
	sessions := slices.DeleteFunc(slices.Clone(r.BFD), func(b config.BFD) bool { return !b.ForVRRP })
	scripts := slices.DeleteFunc(slices.Clone(r.VRRP.Scripts), func(s vrrpconf.TrackScript) bool {
		_, runs := r.running.Scripts[s.Name]
		return !runs
	})

	files := slices.DeleteFunc(slices.Clone(r.VRRP.Files), func(f vrrpconf.TrackFile) bool {
		_, read := r.running.Files[f.Name]
		return !read
	})

	return []*agentx.Table{
		addEach(entry(vrrpOID, 9), nil, scripts, r.scriptRow),
		addEach(entry(vrrpOID, 13), nil, files, func(f *vrrpconf.TrackFile) agentx.Row {
			return agentx.Row{
				2: r.name(f.Name),
				3: agentx.String(f.Path),
				4: agentx.Integer(r.running.Files[f.Name].Number),
				5: agentx.Integer(f.Weight),
				6: agentx.Truth(f.Reverse),
			}
		}),
		addEach(entry(vrrpOID, 18), nil, sessions, func(b *config.BFD) agentx.Row {
			up := 0
			if r.running.BFD[b.Name].Healthy {
				up = 1
			}

			return agentx.Row{
				2: r.name(b.Name),
				3: agentx.Integer(up),
				4: agentx.Integer(b.Weight),
				5: agentx.Truth(b.Reverse),
			}
		}),
		addEach(entry(vrrpOID, 21), nil, r.VRRP.Processes, r.processRow),
	}
}

// The values of vrrpScriptResult.
const (
	scriptInit = 1
	scriptBad  = 2
	scriptGood = 3
)

func (r *routers) scriptRow(s *vrrpconf.TrackScript) agentx.Row {
	result := scriptInit
	if state := r.running.Scripts[s.Name]; state.Healthy {
		result = scriptGood
	} else if state.Known {
		result = scriptBad
	}

	return agentx.Row{
		2:  r.name(s.Name),
		3:  command(s.Script),
		4:  agentx.Integer(s.Interval / time.Second),
		5:  agentx.Integer(s.Weight),
		6:  agentx.Integer(result),
		7:  agentx.Gauge(s.Rise),
		8:  agentx.Gauge(s.Fall),
		9:  agentx.Truth(s.Reverse),
		10: program(s.Script),
		11: microseconds(s.Interval),
		12: microseconds(s.Timeout),
	}
}

var matches = map[string]int{"any": 0, "exact": 1, "initial": 2, "partial": 3}

func (r *routers) processRow(p *vrrpconf.TrackProcess) agentx.Row {
	state := r.running.Processes[p.Name]
	return agentx.Row{
		2:  r.name(p.Name),
		3:  agentx.String(p.Command[0]),
		4:  agentx.String(strings.Join(p.Command[1:], " ")),
		5:  agentx.Integer(matches[p.Match]),
		6:  agentx.Integer(p.Weight),
		7:  agentx.Truth(p.Reverse),
		8:  agentx.Gauge(p.Quorum),
		9:  agentx.Integer(p.QuorumMax),
		10: microseconds(p.ForkDelay),
		11: microseconds(p.TerminateDelay),
		12: agentx.Truth(p.FullCommand || p.Match != "any"),
		13: agentx.Integer(state.Number),
		14: agentx.Truth(state.Healthy),
	}
}
