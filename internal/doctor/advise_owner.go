package doctor

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/parts/zoneconf"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// AdviseWorkers warns if this host's firewall may stop the workers' sockets. The sockets of BFD, checks and DNS over
// UDP belong to root.
func AdviseWorkers(ctx context.Context, c *config.Config) []syntax.Finding {
	var at syntax.Position
	bgp := bgpconf.Of(c)
	zone := zoneconf.Of(c)
	switch {
	case bgp != nil:
		at = bgp.At
	case zone != nil:
		at = zone.At
	default:
		return nil
	}

	user, name := privsep.WorkerUser()
	return AdviseOwner(ctx, at, user, "BGP sessions and DNS answers over TCP belong to "+name+": allow that user too")
}

// AdviseOwner warns if this host's firewall treats a user's sockets unlike root's. advice says
// which sockets, and what to do.
func AdviseOwner(ctx context.Context, at syntax.Position, user privsep.User, advice string) []syntax.Finding {
	rule := firewall.OwnerRule(ctx, user.UID, user.GID)
	if rule == "" {
		return nil
	}
	reason := fmt.Sprintf("the firewall rule %q matches a socket's owner; %s", rule, advice)
	return []syntax.Finding{{At: at, Severity: syntax.Warning, Reason: reason, Advice: true}}
}
