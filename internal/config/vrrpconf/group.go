package vrrpconf

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A groupBuild is a sync group that is still being parsed.
type groupBuild struct {
	SyncGroup
	smtpAlert *bool
}

// notifyRows returns the notify keywords, which instances and sync groups share.
func notifyRows(at func(*Builder) *Notify) keyword.Table[Builder] {
	one := func(field func(*Notify) **syntax.Script) readFunc {
		return parse.Program(func(b *Builder) **syntax.Script { return field(at(b)) })
	}
	return keyword.Table[Builder]{
		parse.Row("notify", "run at each change, with the arguments INSTANCE or GROUP, name, state and priority",
			one(func(n *Notify) **syntax.Script { return &n.Any })),
		parse.Row("notify_master", "run on becoming MASTER", one(func(n *Notify) **syntax.Script { return &n.Master })),
		parse.Row("notify_backup", "run on becoming BACKUP", one(func(n *Notify) **syntax.Script { return &n.Backup })),
		parse.Row("notify_fault", "run on FAULT", one(func(n *Notify) **syntax.Script { return &n.Fault })),
		parse.Row("notify_stop", "run when VRRP ends", one(func(n *Notify) **syntax.Script { return &n.Stop })),
		parse.Row("notify_deleted", "[program] run with DELETED, not FAULT, when a reload removes the instance",
			func(b *Builder, s *syntax.Statement) {
				at(b).ReportDeleted = true
				if len(s.Words) > 1 {
					one(func(n *Notify) **syntax.Script { return &n.Deleted })(b, s)
				}
			}),
		parse.Row("notify_master_rx_lower_pri", "run by a MASTER that receives an advert of lower priority",
			one(func(n *Notify) **syntax.Script { return &n.LowerPriority })),
		parse.Row("notify_priority_changes", "write changes of priority to the FIFO",
			parse.Bool(func(b *Builder) *bool { return &at(b).Priority })),
	}
}

var syncGroupKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("group", "names of instances", func(b *Builder, s *syntax.Statement) {
		b.group.Members = append(b.group.Members, b.ListedWords(s)...)
		if len(s.Block) == 0 {
			b.Warn(s.At, s.Keyword(), "it has no instances")
		}
	}),
	parse.Row("smtp_alert", "", parse.OptionalBool(func(b *Builder) **bool { return &b.group.smtpAlert })),
	parse.Noted("global_tracking", "outdated: use the trackers of the group", func(b *Builder, s *syntax.Statement) {
		b.Warn(s.At, s.Keyword(), "outdated: put track_interface, track_script and track_file into the group")
	}),
	parse.Row("sync_group_tracking_weight", "members may have weighted trackers",
		parse.Flag(func(b *Builder) *bool { return &b.group.TrackingWeights })),
}, notifyRows(func(b *Builder) *Notify { return &b.group.Notify }), trackRows(func(b *Builder) *Track {
	return &b.group.Track
}))

func (b *Builder) readSyncGroup(s *syntax.Statement) {
	name := b.Text(s)
	if name == "" {
		return
	}

	if slices.ContainsFunc(b.groups, func(g *groupBuild) bool { return g.Name == name }) {
		b.Errorf(s, "%s is already defined: this one is ignored", name)
		return
	}

	g := &groupBuild{}
	g.At = s.At
	g.Name = name
	b.group = g
	parse.BlockOrEmpty(b, "vrrp_sync_group", syncGroupKeywords, s)
	b.group = nil
	b.groups = append(b.groups, g)
}
