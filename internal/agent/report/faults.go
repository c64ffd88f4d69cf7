package report

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/offer"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	fullMemory  = 0.95
	repairShown = 10 * time.Minute
	farBehind   = time.Minute
	timeLayout  = "2006-01-02 15:04 MST"
)

// A draft is a report that the agent is still filling in.
type draft wire.Report

func (r *draft) fault(code status.Code, subject string, values status.Values) {
	if len(r.Faults) < wire.MaxFaults {
		r.Faults = append(r.Faults, status.Fault{Code: code, Subject: subject, Values: values})
	}
}

func (r *draft) failed(part, reason string) {
	reason, _, _ = strings.Cut(reason, "\n") // without the stack of a panic
	r.fault(status.AgentPartFailed, part, status.Values{"part": part, "reason": reason})
}

// ownVIPs returns the VIPs of the agent's realserver block. The agent checks them in addition to
// the VIPs that a director sends, because a director does not know the VIPs of a firewall-mark
// service.
func ownVIPs(s daemon.Snapshot) []netip.Addr {
	for _, part := range s.Parts {
		if state, ok := part.Status.(realserver.PartState); ok {
			return state.VIPs
		}
	}
	return nil
}

func (r *draft) addLeaks(finder *realserver.LeakFinder, vips []netip.Addr) {
	leaks, err := finder.Leaks(vips)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		r.failed("directors", "read the ARP settings: "+err.Error())
	}

	for _, l := range leaks {
		code := status.AnnouncesARP
		if l.Answers {
			code = status.AnswersARP
		}
		r.fault(code, l.Fix, status.Values{"vip": l.VIPs, "interface": l.Interfaces, "command": l.Fix})
	}
}

// addQuietPorts compares the ports that the function quiet returns with the director's services. It reports each wanted
// port that is not quiet, and each quiet port of a loud service, which has no quick_probe.
func (r *draft) addQuietPorts(wanted []uint16, loud []netip.AddrPort, quiet func() ([]uint16, []netip.Addr, error)) {
	if len(wanted)+len(loud) == 0 {
		return
	}

	have, vips, err := quiet()
	if err != nil {
		if len(wanted) > 0 { // a kernel that is too old for quiet ports is no fault otherwise
			r.failed("directors", "read the quiet ports: "+err.Error())
		}
		return
	}

	for _, port := range wanted {
		if !slices.Contains(have, port) {
			r.fault(status.PortNotQuiet, fmt.Sprint(port), status.Values{"port": fmt.Sprint(port)})
		}
	}

	for _, service := range loud {
		for _, port := range have {
			if slices.Contains(vips, service.Addr()) && cmp.Or(service.Port(), port) == port {
				at := netip.AddrPortFrom(service.Addr(), port).String()
				r.fault(status.PortQuietInVain, at, status.Values{"service": at, "port": fmt.Sprint(port)})
			}
		}
	}
}

func (r *draft) addUsage(u *status.Usage, err error) {
	r.Usage = u
	if err != nil {
		r.failed("directors", "read the load: "+err.Error())
	} else if u != nil && u.Memory() >= fullMemory {
		r.fault(status.MemoryLow, "", status.Values{"percent": fmt.Sprintf("%.0f", 100*u.Memory())})
	}
}

func (r *draft) addDisks(full []status.Values) {
	for _, values := range full {
		r.fault(status.DiskFull, values["path"], values)
	}
}

func (r *draft) addAgent(now time.Time, s daemon.Snapshot) {
	if len(s.Findings) > 0 {
		r.fault(status.AgentConfig, "", status.Values{"file": s.Config}) // a finding may quote a secret
	}
	if s.RetentionInDoubt {
		r.fault(status.RetentionInDoubt, "", status.Values{"file": s.Config})
	}

	for _, part := range s.Parts {
		if part.State == "off" {
			continue
		}

		r.Parts = append(r.Parts, status.AgentPart{Name: part.Name, State: part.State})
		if part.State != "running" {
			r.failed(part.Name, cmp.Or(part.Error, "it is "+part.State))
			continue
		}

		switch s := part.Status.(type) {
		case realserver.PartState:
			r.Repairs = s.Healed
			if now.Sub(s.Last) < repairShown {
				r.fault(status.SettingsDrifted, "", status.Values{"reason": strings.Join(s.Found, "; ")})
			}
		case wire.FilesStatus:
			r.Files = &s
			for i := range s.Trees {
				r.addTree(&s.Trees[i])
			}
		case offer.Status:
			if s.Error != "" {
				r.failed(part.Name, s.Error)
			}
		case wire.DatabaseStatus:
			r.addDatabase(&s)
		case wire.BackupState:
			r.addBackups(&s)
		}
	}
}

func (r *draft) addTree(t *filesync.TreeStatus) {
	switch {
	case t.Problem != "":
		r.fault(status.FilesStopped, t.Name, status.Values{"tree": t.Name, "reason": t.Problem})
	case t.Paused != "":
		r.fault(status.FilesPaused, t.Name, status.Values{"tree": t.Name, "reason": t.Paused})
	case t.Drift > 0 && !t.Shared: // in a shared tree, drift is a deletion that will be sent in a moment
		r.fault(status.FilesChanged, t.Name, status.Values{"tree": t.Name, "count": fmt.Sprint(t.Drift)})
	}

	if n := t.Undone; n.Count > 0 {
		r.fault(status.FilesUndone, t.Name, status.Values{
			"tree":  t.Name,
			"count": fmt.Sprint(n.Count),
			"path":  n.Path.String(),
		})
	}

	if n := t.Conflicts; n.Count > 0 {
		r.fault(status.FilesConflict, t.Name, status.Values{
			"tree":  t.Name,
			"count": fmt.Sprint(n.Count),
			"path":  n.Path.String(),
		})
	}

	if n := t.Rescued; n.Count > 0 {
		r.fault(status.FilesRescued, t.Name, status.Values{
			"tree":  t.Name,
			"count": fmt.Sprint(n.Count),
			"path":  n.Path.String(),
		})
	}

	if t.Stays != "" {
		r.fault(status.FilesOriginStays, t.Name, status.Values{"tree": t.Name, "reason": t.Stays})
	}
	if len(t.Warnings) > 0 && t.Problem == "" {
		r.fault(status.FilesFailed, t.Name, status.Values{"tree": t.Name, "reason": t.Warnings[0]})
	}

	for _, s := range t.Servers {
		values := status.Values{"tree": t.Name, "server": s.Name, "reason": ""}
		if s.State == filesync.Away || s.State == filesync.Failing {
			values["reason"] = s.LastError
		} else if s.Behind < farBehind.Seconds() {
			continue
		}

		r.fault(status.FilesBehind, t.Name+" "+s.Name, values)
	}
}

func (r *draft) addDatabase(s *wire.DatabaseStatus) {
	r.Database = s

	for i, p := range s.Problems {
		code := status.DatabaseAtRisk
		writesBlocked := s.Writes == mariadb.WritesStopped || s.Writes == mariadb.WritesWaiting
		if i == 0 && s.Primary != "" && writesBlocked { // the primary's problem comes first
			code = status.DatabaseStopped
		}
		if p.Server == "this server" {
			p.Text = strings.Replace(p.Text, p.Server, r.Name, 1)
			p.Server = r.Name
		}

		values := status.Values{"server": p.Server, "kind": p.Kind, "reason": p.Text, "advice": p.Cure}
		if code == status.DatabaseStopped && s.Failover != nil && s.Failover.Reason != "" {
			values["waits"] = s.Failover.Reason
		}

		at := slices.IndexFunc(s.Servers, func(m wire.DatabaseServer) bool { return m.Name == p.Server })
		if at >= 0 && s.Servers[at].Address.IsValid() {
			values["address"] = s.Servers[at].Address.String()
		}

		r.fault(code, p.Server+" "+p.Kind, values)
	}
}

func (r *draft) addBackups(s *wire.BackupState) {
	r.Backups = s
	for _, task := range slices.Sorted(maps.Keys(s.Problems)) {
		r.fault(status.BackupFailed, task, status.Values{"task": task, "reason": s.Problems[task]})
	}

	if s.Overdue {
		r.fault(status.BackupOverdue, s.Repository, status.Values{
			"repository": s.Repository,
			"time":       s.Last.Time.UTC().Format(timeLayout),
		})
	}

	if s.Incomplete != nil {
		r.fault(status.BackupIncomplete, s.Repository, status.Values{
			"repository": s.Repository,
			"reason":     strings.Join(s.Incomplete.Lacks, "; "),
		})
	}

	switch values := (status.Values{"repository": s.Repository}); {
	case s.Repository == "": // not read yet
	case s.Broken > 0:
		values["count"] = fmt.Sprint(s.Broken)
		r.fault(status.BackupBroken, s.Repository, values)
	case s.Last == nil && s.Incomplete != nil: // reported above
	case s.Last == nil:
		r.fault(status.BackupMissing, s.Repository, values)
	case s.Proven == nil:
		r.fault(status.BackupUnproven, s.Repository, values)
	}
}
