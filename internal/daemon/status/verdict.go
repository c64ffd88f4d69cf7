package status

import (
	"slices"
	"time"
)

// A Verdict summarizes the health of the cluster.
type Verdict struct {
	Level    Level     `json:"level" jsonschema:"enum=ok,enum=notice,enum=warning,enum=critical"` // the level of the worst problem
	Sentence string    `json:"sentence"`                                                          // the worst problem, or that all is well; notices don't count
	Problems []Problem `json:"problems"`                                                          // the worst first
	More     int       `json:"more,omitempty"`                                                    // how many more problems did not fit into the list
	// Clients says whether a client was seen in the last five minutes. Without one, "ok" rests on checks and probes.
	Clients Clients `json:"clients,omitempty" jsonschema:"enum=seen,enum=none,enum=standby"`
	// RestsOn counts the services by what is known of their clients. A proxy and Drover 0.4.0 leave it out.
	RestsOn BasisCounts `json:"rests_on,omitzero"`
}

// A Level says how bad a problem is.
type Level string

// The levels, from best to worst.
const (
	OK       Level = "ok"
	Notice   Level = "notice"   // worth knowing, and probably intended
	Warning  Level = "warning"  // clients are served, but somebody should act
	Critical Level = "critical" // clients are affected
)

// IsWorseThan reports whether l is worse than another level. The empty level is the best.
func (l Level) IsWorseThan(other Level) bool {
	order := []Level{OK, Notice, Warning, Critical}
	return slices.Index(order, l) > slices.Index(order, other)
}

// A Problem is one entry in a verdict. Its code and values are enough to describe it in another language.
type Problem struct {
	Code     Code      `json:"code"`
	Level    Level     `json:"level" jsonschema:"enum=notice,enum=warning,enum=critical"`
	Values   Values    `json:"values,omitempty"`
	Since    time.Time `json:"since,omitzero"`
	Director string    `json:"director,omitempty"` // the other director, if only that one has the problem
	What     string    `json:"what"`
	Why      string    `json:"why,omitempty"`
	Advice   string    `json:"advice"`
	Evidence string    `json:"evidence,omitempty"` // what was observed
	Causes   []string  `json:"causes,omitempty"`   // if no cause is proven: those that fit the evidence
	Command  string    `json:"command,omitempty"`  // the command that cures it, if there is one and its cause is proven
	Machine  string    `json:"machine,omitempty"`  // the machine on which to follow the advice
	Cause    string    `json:"cause,omitempty"`    // if this is an effect of another problem: what that problem says in "what"
	Chinese  Words     `json:"zh,omitzero"`        // the same words in Chinese
}

// Words describe a problem in one language.
type Words struct {
	What     string `json:"what"`
	Why      string `json:"why,omitempty"`
	Advice   string `json:"advice"`
	Evidence string `json:"evidence,omitempty"`
}

// Values fill the placeholders in the description of a problem.
type Values map[string]string

// A Code names a kind of problem. docs/reference/problems.md lists them.
type Code string

// The codes of the faults that agents report.
const (
	AnswersARP       Code = "answers_arp"
	AnnouncesARP     Code = "announces_arp"
	SettingsDrifted  Code = "settings_drifted"
	PortQuietInVain  Code = "port_quiet_in_vain"
	PortNotQuiet     Code = "port_not_quiet"
	MemoryLow        Code = "memory_low"
	Unwritable       Code = "unwritable"
	DiskFull         Code = "disk_full"
	AgentConfig      Code = "agent_config"
	RetentionInDoubt Code = "retention_in_doubt"
	AgentPartFailed  Code = "agent_part_failed"
	FilesStopped     Code = "files_stopped"
	FilesPaused      Code = "files_paused"
	FilesChanged     Code = "files_changed"
	FilesBehind      Code = "files_behind"
	FilesUndone      Code = "files_undone"
	FilesConflict    Code = "files_conflict"
	FilesOriginStays Code = "files_origin_stays"
	FilesRescued     Code = "files_rescued"
	FilesFailed      Code = "files_failed"
	DatabaseStopped  Code = "database_stopped"
	DatabaseAtRisk   Code = "database_at_risk"
	BackupFailed     Code = "backup_failed"
	BackupBroken     Code = "backup_broken"
	BackupMissing    Code = "backup_missing"
	BackupIncomplete Code = "backup_incomplete"
	BackupOverdue    Code = "backup_overdue"
	BackupUnproven   Code = "backup_unproven"
	BackupNotCopied  Code = "backup_not_copied"
)
