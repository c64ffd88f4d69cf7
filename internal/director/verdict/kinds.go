package verdict

import "github.com/drover-lvs/drover/internal/daemon/status"

// The codes of the problems that a director detects by itself. The codes that agents report are in package status.
const (
	noMaster       status.Code = "no_master"
	twoMasters     status.Code = "two_masters"
	otherAddresses status.Code = "other_addresses"
	vipMisplaced   status.Code = "vip_misplaced"
	routerFault    status.Code = "vrrp_fault"
	standsBack     status.Code = "vrrp_stands_back"
	bfdDown        status.Code = "bfd_down"
	dataPathFrozen status.Code = "datapath_frozen"
	hookLost       status.Code = "hook_lost"
	notForwarding  status.Code = "not_forwarding"
	noDefaultRoute status.Code = "no_default_route"
	deviceDeleted  status.Code = "interface_deleted"
	setupFailed    status.Code = "setup_failed"
	leftOut        status.Code = "left_out"
	reloadRefused  status.Code = "reload_refused"
	stateUnsaved   status.Code = "state_unsaved"
	partFailed     status.Code = "part_failed"
	massFailure    status.Code = "mass_failure"
	serviceDown    status.Code = "service_down"
	serviceEmpty   status.Code = "service_empty"
	sorryServes    status.Code = "sorry_serves"
	noWriter       status.Code = "no_writer"
	quorumLost     status.Code = "quorum_lost"
	serverDown     status.Code = "server_down"
	serverDisabled status.Code = "server_disabled"
	serverLeaving  status.Code = "server_leaving"
	serverNeeded   status.Code = "server_needed"
	syncOff        status.Code = "sync_off"
	syncAlone      status.Code = "sync_alone"
	syncBehind     status.Code = "sync_behind"
	directorSilent status.Code = "director_silent"
	agentSilent    status.Code = "agent_silent"
	agentMissing   status.Code = "agent_missing"
	peerRefused    status.Code = "machine_refused"
)

// A source says who may report a kind of problem: only this director, any director, or an agent.
type source int

const (
	here        source = iota // only this director
	anyDirector               // another director too, about itself
	agent
)

// A kind defines the level and the message templates of a problem code. In a template, $name stands for a value of the
// problem.
type kind struct {
	code              status.Code
	level             status.Level
	from              source
	what, why, advice string
}

// kinds lists all kinds of problem in the order of display: the worst first, and a cause before its effect.
var kinds = []kind{
	{noMaster, status.Critical, here, "No director is MASTER of $instance", "nobody holds $vip", `run "drover vrrp $instance" on each director`},
	{twoMasters, status.Critical, anyDirector, "Two directors are MASTER of $instance", "$reason", "check that VRRP gets through between them, and that their settings match"},
	{dataPathFrozen, status.Critical, anyDirector, "The data path can't be changed", "$reason", `run "drover datapath status"`},
	{notForwarding, status.Critical, anyDirector, "The data path does not work", "$reason", `run "drover datapath load"`},
	{hookLost, status.Critical, anyDirector, "$interface has lost its hook", "its packets bypass the data path", `run "drover datapath load"`},
	{vipMisplaced, status.Critical, anyDirector, "$instance is out of step", "$reason", `run "drover vrrp $instance"`},
	{setupFailed, status.Critical, anyDirector, "The director can't set up its host's network", "$reason", "check the interface and the line of the configuration"},
	{massFailure, status.Critical, anyDirector, "Most real servers fail at once, so the pools stay unchanged", "", "check the director's own network first"},
	{status.DatabaseStopped, status.Critical, agent, "The database takes no writes", "$reason", "$advice"},
	{serviceDown, status.Critical, anyDirector, "$service has no real server left", "$server is down ($reason)", `run "drover checks --why $address"`},
	{sorryServes, status.Critical, anyDirector, "$service is on its sorry server", "$server is down ($reason)", `run "drover checks --why $address"`},
	{noWriter, status.Critical, anyDirector, "$service has no primary", "all its servers are replicas", `run "drover mariadb status" on one of them`},
	{serviceEmpty, status.Critical, anyDirector, "$service sends no client to a real server", "their weights add up to $weight, and it needs $quorum", "enable or add a server, or raise a weight"},
	{status.AnswersARP, status.Critical, agent, "$machine answers ARP for the VIP $vip", "clients can bypass the director", `run "$command" there`},

	{noDefaultRoute, status.Warning, anyDirector, "The director has no $family default route", "it drops the replies of NAT servers", "add the route again"},
	{deviceDeleted, status.Warning, anyDirector, "An interface of the data path is missing", "", `bring it back, or run "drover datapath load" if it is gone for good`},
	{serverNeeded, status.Warning, here, "$server asks to be drained, but stays in $service", "the pool can't spare it", "bring another server back before it stops"},
	{serverDown, status.Warning, anyDirector, "$server is down", "$reason", `run "drover checks --why $address"`},
	{quorumLost, status.Warning, anyDirector, "$service has lost its quorum", "the weights add up to $weight, and the quorum is $quorum", "bring a server back"},
	{directorSilent, status.Warning, here, "The director $machine is silent", "$reason", "check that it runs and can be reached"},
	{routerFault, status.Warning, anyDirector, "$instance is in FAULT and can't take over", "$reason", `run "drover vrrp $instance"`},
	{otherAddresses, status.Warning, here, "The directors disagree on the VIPs of $instance", "$reason", "make virtual_ipaddress the same on all of them"},
	{bfdDown, status.Warning, anyDirector, "BFD session $instance is down", "$reason", "check the link to $address"},
	{status.AnnouncesARP, status.Warning, agent, "$machine can announce the VIP $vip in its ARP requests", "", `run "$command" there`},
	{status.DatabaseAtRisk, status.Warning, agent, "The database is at risk", "$reason", "$advice"},
	{partFailed, status.Warning, anyDirector, "The director's part $part has failed", "$reason", `see "drover logs"`},
	{reloadRefused, status.Warning, anyDirector, "The last reload was refused", "$reason", `fix the file and run "drover reload"`},
	{leftOut, status.Warning, anyDirector, "Left out: $item", "", `fix the file and run "drover reload"`},
	{stateUnsaved, status.Warning, anyDirector, "The state file can't be written, so a restart loses new overrides", "$reason", "check the disk"},
	{syncAlone, status.Warning, here, "Connection sync hears no other director", "a failover would break open connections", `run "drover sync" on each director`},
	{syncBehind, status.Warning, here, "Connection sync with $address is behind", "a failover would break some connections", `run "drover sync"`},
	{peerRefused, status.Warning, here, "This director can't talk to $machine", "$reason", "check its $file and its version of Drover"},
	{agentSilent, status.Warning, here, "The agent of $machine is silent", "$reason", `run "systemctl status drover-agent" there`},
	{status.DiskFull, status.Warning, agent, "The disk with $path on $machine is nearly full", `"$command" shows $percent% in use`, "delete what you don't need, or grow the disk"},
	{status.MemoryLow, status.Warning, agent, "$machine is low on memory", "$percent% is in use", "find what uses it, or lower the server's weight"},
	{status.AgentConfig, status.Warning, agent, "$file on $machine has errors", "", `run "drover agent check" there`},
	{status.RetentionInDoubt, status.Warning, agent, "Old backups or files on $machine don't expire", "a retention in $file is in doubt", `run "drover agent check" there`},
	{status.AgentPartFailed, status.Warning, agent, "The agent's part $part has failed on $machine", "$reason", `run "drover agent status" there`},
	{status.FilesStopped, status.Warning, agent, "$machine does not sync the files of $tree", "$reason", `run "drover files status" there`},
	{status.FilesPaused, status.Warning, agent, "$machine holds back deletions in $tree", "$reason", `run "drover files status" there`},
	{status.FilesBehind, status.Warning, agent, "$server is behind with the files of $tree", "$reason", `run "drover files status" on $machine`},
	{status.FilesChanged, status.Warning, agent, "$machine has local changes in $tree", "$count in all", `run "drover files diff $tree" there`},
	{status.FilesUndone, status.Warning, agent, "File sync undid changes to $tree on $machine", "$count in all, the last to $path", `make changes on the origin, or make the tree "shared"`},
	{status.FilesConflict, status.Warning, agent, "Files of $tree on $machine lost a conflict", "$count in all, the last is $path", `run "drover files trash $tree" there`},
	{status.FilesFailed, status.Warning, agent, "File sync has trouble with $tree on $machine", "$reason", `run "drover files status" there`},
	{status.BackupFailed, status.Warning, agent, "Backups fail on $machine", "$task: $reason", `run "drover backup status" there`},
	{status.BackupBroken, status.Warning, agent, "$repository has broken backups", "$count in all", `run "drover backup list" on $machine`},
	{status.BackupIncomplete, status.Warning, agent, "The newest backup in $repository is incomplete", "$reason", `run "drover backup status" on $machine`},
	{status.BackupOverdue, status.Warning, agent, "A backup to $repository is overdue", "the last one is from $time", `run "drover backup status" on $machine`},
	{status.BackupMissing, status.Warning, agent, "$repository has no backup yet", "", `run "drover backup run" on $machine`},

	{serverLeaving, status.Notice, here, "$server takes no new connections", "its agent asked for a drain", `to end that, start the agent or run "drover agent drain --cancel" there`},
	{serverDisabled, status.Notice, anyDirector, "$server is disabled by $by", "$reason", `to end that, run "drover server enable $address"`},
	{standsBack, status.Notice, anyDirector, "$instance was moved to another director by hand", "", `to end that, run "drover failover $instance --back"`},
	{status.SettingsDrifted, status.Notice, agent, "The agent of $machine had to repair its settings", "$reason", "find what changes them"},
	{status.BackupUnproven, status.Notice, agent, "No backup in $repository has passed a test restore", "", `run "drover backup verify" on $machine`},
	{syncOff, status.Notice, here, "There is no connection sync", "a failover breaks open connections", "add connection_sync to the drover block"},
	{agentMissing, status.Notice, here, "No agent answers on $count of $total real servers", "", `see "drover machines"`},
}
