package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// An Override is an operator's runtime setting for a real server. It survives a restart of the
// director, and lasts until it is cleared or expires.
type Override struct {
	Disabled bool      `json:"disabled,omitempty"`
	Drained  bool      `json:"drained,omitempty"` // a drain has disabled it
	Weight   *int32    `json:"weight,omitempty"`
	Reason   string    `json:"reason,omitempty"`
	By       string    `json:"by,omitempty"` // the user who set it
	At       time.Time `json:"at"`
	Until    time.Time `json:"until,omitzero"` // when it expires; if absent, it lasts until it is cleared
	// Director is the router_id of the director where the override was set, or empty for this one.
	Director string `json:"director,omitempty"`
}

// Empty reports whether the override has no effect.
func (o Override) Empty() bool { return !o.Disabled && o.Weight == nil }

// Expired reports whether the override has an end time and that time has come.
func (o Override) Expired(now time.Time) bool { return !o.Until.IsZero() && !now.Before(o.Until) }

// Cleared returns the override without its effect. Who set it, when and why is kept.
func (o Override) Cleared() Override {
	o.Disabled = false
	o.Drained = false
	o.Weight = nil
	return o
}

// Text describes the override's effect, such as "disabled, weight 5".
func (o Override) Text() string {
	var parts []string
	if o.Disabled {
		parts = append(parts, "disabled")
	}
	if o.Weight != nil {
		parts = append(parts, fmt.Sprintf("weight %d", *o.Weight))
	}

	return strings.Join(parts, ", ")
}

// LogText is like Text, but says "drained" after a drain.
func (o Override) LogText() string {
	if o.Drained {
		return strings.Replace(o.Text(), "disabled", "drained", 1)
	}
	return o.Text()
}

// ServerID identifies a real server in a virtual server, by the names that keepalived uses for both.
type ServerID struct {
	VirtualServer string `json:"virtual_server"` // "[192.0.2.1]:tcp:80"
	RealServer    string `json:"real_server"`    // "[198.51.100.11]:tcp:80"
}

// A ServerQuery selects real servers. RealServer is "198.51.100.11" or "198.51.100.11:80". If
// VirtualServer is set, only that one is searched: "192.0.2.1:80", "tcp/192.0.2.1:80", or
// keepalived's name for it.
type ServerQuery struct {
	VirtualServer string `json:"virtual_server,omitempty"`
	RealServer    string `json:"real_server"`
}

// Matches reports whether the query selects a real server, by name or address.
func (q ServerQuery) Matches(rs *config.RealServer) bool {
	addr := rs.Destination.Addr
	return slices.Contains([]string{rs.Name, addr.String(), addr.Addr().String()}, q.RealServer)
}

// MatchesVirtual reports whether the query applies to a virtual server.
func (q ServerQuery) MatchesVirtual(vs *config.VirtualServer) bool {
	return slices.Contains([]string{"", vs.Name, vs.Group}, q.VirtualServer) || slices.ContainsFunc(vs.Services, func(key lvs.ServiceKey) bool {
		return slices.Contains([]string{key.Text(), key.Addr.String()}, q.VirtualServer)
	})
}
