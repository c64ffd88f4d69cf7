package wire

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

const (
	// ReportPath is where a director posts a Question. The path includes the protocol version. Both sides ignore fields
	// that they don't know.
	ReportPath = "/v1/report"
	// MaxReportSize bounds a Question and a Report, in bytes.
	MaxReportSize = 256 << 10
	// MaxFaults bounds the faults in a Report.
	MaxFaults = 50
	// MaxJobs bounds the jobs in a Report.
	MaxJobs = 500
)

// A Question is the request that a director sends each time it polls an agent.
type Question struct {
	Director string         `json:"director"`       // its router_id
	VIPs     []netip.Addr   `json:"vips,omitempty"` // that it routes directly to this machine
	Drain    *DrainProgress `json:"drain,omitempty"`
	Unused   Unused         `json:"unused,omitempty"` // servers of this machine's database
	// Quiet lists the ports of its DR and TUN services with quick_probe. They should be quiet ports.
	Quiet []uint16 `json:"quiet,omitempty"`
	// Loud lists its DR and TUN services on TCP without quick_probe, whose ports should not be quiet. Port 0 means all.
	Loud []netip.AddrPort `json:"loud,omitempty"`
}

// DrainProgress says how far a director is with a drain that the agent has asked for.
type DrainProgress struct {
	ID          string   `json:"id"`             // from the Report
	Connections int      `json:"connections"`    // active, in the virtual servers that drain the machine
	Kept        []string `json:"kept,omitempty"` // virtual servers that can't spare it

	Forwards []netip.Addr `json:"forwards,omitempty"` // the machine's VIPs whose packets this director forwards
	// Copies says how many of Connections belong to each VIP that another director forwards.
	Copies map[netip.Addr]int `json:"copies,omitempty"`
}

// A Report is an agent's answer to a director's poll: the state of its machine, files, database and backups.
type Report struct {
	ID   string `json:"id"` // random, new at each start: shows that two addresses are one machine
	Name string `json:"name"`
	status.Health
	DrainID    string          `json:"drain_id,omitempty"`    // set while it asks to be drained
	KeepsRoles bool            `json:"keeps_roles,omitempty"` // it stays the database's primary during that drain
	Files      *FilesStatus    `json:"files,omitempty"`
	Database   *DatabaseStatus `json:"database,omitempty"`
	Backups    *BackupState    `json:"backups,omitempty"`
	Jobs       []status.JobRun `json:"jobs,omitempty"`   // each job's last run on this machine
	Orders     *Offer          `json:"orders,omitempty"` // absent if the agent is too old to take any
}
