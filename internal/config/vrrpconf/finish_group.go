package vrrpconf

import (
	"cmp"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// finishGroups resolves the members of each sync group, and drops empty groups.
func (b *Builder) finishGroups() {
	taken := map[string]bool{}
	for _, g := range b.groups {
		members := b.members(g, taken)
		switch len(members) {
		case 0:
			b.Warn(g.At, "vrrp_sync_group", "%s has no instances: it is ignored", g.Name)
			b.ignoreAll(&g.Track, "vrrp_sync_group "+g.Name+" has no instances")
			continue
		case 1:
			b.Warn(g.At, "vrrp_sync_group", "%s has only one instance: a group is for two or more", g.Name)
		}

		owners := 0
		g.Members = nil
		for _, i := range members {
			g.Members = append(g.Members, i.Name)
			if i.Priority == vrrp.OwnerPriority {
				owners++
			}
			if !g.TrackingWeights {
				b.dropWeights(i, true)
			}
		}

		if owners > 0 && owners < len(members) {
			b.Findings = append(b.Findings, syntax.Finding{
				At:       g.At,
				Severity: syntax.Note,
				Keyword:  "vrrp_sync_group",
				Reason:   g.Name + ": expected priority 255 on all of its instances, or on none",
			})
		}

		if owners > 0 {
			clearWeights(&g.Track, func(t Tracked) {
				b.Warn(g.At, "vrrp_sync_group", "%s: %s can't have a weight, because a member has priority 255",
					g.Name, t.Name)
			})
		}

		g.SMTPAlert = *cmp.Or(g.smtpAlert, &b.smtpAlert)
		b.result.Groups = append(b.result.Groups, g.SyncGroup)
	}
}

func (b *Builder) members(g *groupBuild, taken map[string]bool) (members []*instanceBuild) {
	for _, name := range g.Members {
		i := slices.IndexFunc(b.instances, func(i *instanceBuild) bool { return i.Name == name })
		switch {
		case i < 0:
			b.Warn(g.At, "vrrp_sync_group", "%s: vrrp_instance %s does not exist", g.Name, name)
		case taken[name]:
			b.Warn(g.At, "vrrp_sync_group", "%s: %s is already in another group", g.Name, name)
		default:
			taken[name] = true
			members = append(members, b.instances[i])
		}
	}

	return members
}
