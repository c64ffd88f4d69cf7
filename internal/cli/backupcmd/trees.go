package backupcmd

import (
	"cmp"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

// AgentKind returns the agent's backup part, which knows the agent's synced trees and its database.
func AgentKind() daemon.Kind {
	return backup.KindWith(agentTrees, agentAdminPort)
}

// agentTrees returns the folders that this agent's file sync manages, for the agent's backup part.
// While file sync is starting or has failed, its status lists no folders. agentTrees then takes
// them from the configuration, and reports their sync as stopped.
func agentTrees(h daemon.Host) []backup.SyncedTree {
	for _, part := range h.Snapshot().Parts {
		if files, ok := part.Status.(filesync.Status); ok && len(files.Trees) > 0 {
			return syncedTrees(files)
		}
	}

	c, ok := h.Settings(filesync.Kind().Name).(filesync.Config)
	if !ok {
		return nil
	}

	files, _ := c.Stopped() // fails if this machine is not one of its servers
	return syncedTrees(files)
}

// trees returns the synced trees for a command: the running agent's trees, or else the configured trees.
func (f *backupFlags) trees() []backup.SyncedTree {
	if f.files != nil && len(f.files.Trees) > 0 {
		return syncedTrees(*f.files)
	}

	c, err := daemon.Settings[filesync.Config](filesync.Kind(), cmp.Or(f.file, conffile.Agent), syntax.Options{ID: f.id})
	if err != nil {
		return nil // no agent could sync with this file
	}

	files, _ := c.Stopped() // fails if this machine is not one of its servers
	return syncedTrees(files)
}

func syncedTrees(s filesync.Status) (trees []backup.SyncedTree) {
	for i := range s.Trees {
		t := &s.Trees[i]
		tree := backup.SyncedTree{
			Name:     t.Name,
			Path:     string(t.Path),
			Origin:   t.Origin,
			Released: t.Release != "",
			Writers:  t.Writers,
			Unheard:  t.Unheard,
		}

		if onlyWriter := t.Origin == s.Name && t.Writers <= 1; t.Problem != "" && !onlyWriter {
			tree.Writers = 1
			tree.Unheard = map[string]string{t.Origin: "file sync has stopped: " + t.Problem}
		}

		trees = append(trees, tree)
	}

	return trees
}
