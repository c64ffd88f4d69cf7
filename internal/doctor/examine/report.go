// Package examine runs the examination of "drover doctor" on a director: Drover's, or one with ip_vs and keepalived. It
// adds the file, the health checks, VRRP and a running director's verdict to the checks of package doctor.
package examine

import (
	"cmp"
	"maps"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/namespace"
)

// A Role is a job that the doctor has found a machine to have.
type Role string

// The roles.
const (
	DroverDirector Role = "director"    // "drover director" runs
	DataPath       Role = "datapath"    // Drover's data path, without a director
	IPVS           Role = "ip_vs"       // the kernel's ip_vs has services
	Keepalived     Role = "keepalived"  // keepalived runs
	FileOnly       Role = "file"        // there is a keepalived.conf, but nothing runs it
	RealServer     Role = "real_server" // it has a VIP that it hides, or was told that it should
)

// A Report is what the doctor has found on one machine.
type Report struct {
	At      time.Time    `json:"at"`
	Machine string       `json:"machine"`
	Level   status.Level `json:"level" jsonschema:"enum=ok,enum=notice,enum=warning,enum=critical"` // of the worst finding
	Roles   []Role       `json:"roles"`                                                             // director, datapath, ip_vs, keepalived, file or real_server
	Config  string       `json:"config,omitempty"`                                                  // the keepalived.conf that was examined

	Services  int `json:"services"` // how many were examined
	Servers   int `json:"real_servers"`
	Instances int `json:"vrrp_instances"`
	// Clients says whether the director has lately seen a client. Without one, "ok" rests on checks and probes.
	Clients status.Clients `json:"clients,omitempty" jsonschema:"enum=seen,enum=none,enum=standby"`
	// VIPs are the addresses that were examined on a real server.
	VIPs []netip.Addr `json:"vips,omitempty"`

	Findings []status.Problem `json:"findings"` // one for each cause, the worst first
	// Requests has the results of the requests that other machines have sent through the VIPs for this examination.
	Requests []status.ClientCheck `json:"requests,omitempty"`
	// Suggestions has a client_check for each virtual server that lacks one. It does not affect Level.
	Suggestions []Suggestion `json:"suggestions,omitempty"`
	// Moving lists what would stop working on a move from ip_vs and keepalived to Drover. It does not affect Level.
	Moving      []status.Problem `json:"moving"`
	NotExamined []Note           `json:"not_examined"`
	Repairs     []Repair         `json:"repairs"` // the cures that "drover doctor --fix" would apply

	// Directs has the VIPs of this machine's services and VRRP instances. A value is true if the machine is a real server
	// of that VIP too.
	Directs map[string]bool `json:"directs,omitempty"`
}

// A Note is a remark in both languages.
type Note struct {
	Text    string `json:"text"`
	Chinese string `json:"zh,omitempty"`
}

// A Repair is a cure that can't cut off a client that is being served.
type Repair struct {
	Command string       `json:"command"` // does the same as Apply
	Apply   func() error `json:"-"`
}

// NewReport returns an empty report about this machine.
func NewReport() *Report {
	return &Report{
		At:          time.Now(),
		Machine:     cmp.Or(namespace.Machine(), "localhost"),
		Level:       status.OK,
		Roles:       []Role{},
		Findings:    []status.Problem{},
		Moving:      []status.Problem{},
		NotExamined: []Note{},
		Repairs:     []Repair{},
	}
}

// Has reports whether the machine has a role.
func (r *Report) Has(role Role) bool { return slices.Contains(r.Roles, role) }

// Wrong reports whether there is a finding worse than a notice.
func (r *Report) Wrong() bool { return r.Level == status.Warning || r.Level == status.Critical }

// Add adds a finding whose cure belongs on this machine.
func (r *Report) Add(code status.Code, values status.Values) {
	r.Findings = append(r.Findings, r.describe(code, values))
}

func (r *Report) describe(code status.Code, values status.Values) status.Problem {
	all := status.Values{"machine": r.Machine, "director": r.Machine, "file": r.Config, "reload": "drover reload"}
	if r.Has(FileOnly) {
		all["reload"] = "systemctl start " + r.unit()
	} else if r.unit() == "keepalived" {
		all["reload"] = "systemctl reload keepalived"
	}

	maps.Copy(all, values)
	return problem.Describe(code, time.Time{}, all)
}

// unit returns the name of the systemd unit that runs, or should run, the file.
func (r *Report) unit() string {
	if r.Has(FileOnly) && !r.Has(DataPath) && !r.Has(IPVS) {
		if _, err := os.Stat("/usr/sbin/keepalived"); err == nil {
			return "keepalived"
		}
	}

	if r.Has(Keepalived) || r.Has(IPVS) && !r.Has(DroverDirector) {
		return "keepalived"
	}

	return "drover"
}

// Skip notes something that was not examined.
func (r *Report) Skip(english, chinese string) {
	if note := (Note{problem.OneLine(english), problem.OneLine(chinese)}); !slices.Contains(r.NotExamined, note) {
		r.NotExamined = append(r.NotExamined, note)
	}
}

// Offer adds a repair, unless the report has it already.
func (r *Report) Offer(command string, apply func() error) {
	if !slices.ContainsFunc(r.Repairs, func(known Repair) bool { return known.Command == command }) {
		r.Repairs = append(r.Repairs, Repair{command, apply})
	}
}

// Finish reduces the findings to one for each cause, sorts them, and sets Level. It may be called again after Add.
func (r *Report) Finish() {
	r.Findings = causes(r.Findings)
	slices.SortStableFunc(r.Findings, problem.Compare)
	slices.SortStableFunc(r.Moving, problem.Compare)
	if len(r.Findings) > 0 {
		r.Level = r.Findings[0].Level
	}
}
