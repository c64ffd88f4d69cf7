package main

import "github.com/spf13/cobra"

// commands lists every command of drover, one file each.
func commands(env *environment) []*cobra.Command {
	return []*cobra.Command{
		newACLCommand(env),
		newAgentCommand(env),
		newAPICommand(env),
		newAuditCommand(env),
		newBackupCommand(env),
		newBFDCommand(env),
		newCaptureCommand(env),
		newChangesCommand(env),
		newChecksCommand(env),
		newConfigCommand(env),
		newDatapathCommand(env),
		newDemoCommand(env),
		newDirectorCommand(env),
		newDrainCommand(env),
		newExplainCommand(env),
		newFailoverCommand(env),
		newFilesCommand(env),
		newGenhashCommand(env),
		newIncidentCommand(env),
		newIpvsadmCommand(env),
		newLabCommand(env),
		newLogsCommand(env),
		newMachinesCommand(env),
		newMariadbCommand(env),
		newMarkCommand(env),
		newPagesCommand(env),
		newPlanCommand(env),
		newRealserverCommand(env),
		newReloadCommand(env),
		newRestoreCommand(env),
		newSaveCommand(env),
		newServerCommand(env),
		newSlowstartCommand(env),
		newStatusCommand(env),
		newSyncCommand(env),
		newTimeoutsCommand(env),
		newTraceCommand(env),
		newTuneCommand(env),
		newVersionCommand(env),
		newVRRPCommand(env),
	}
}
