package realserver

import (
	"fmt"
	"maps"
	"slices"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// readDevices is replaced by tests, which have no network cards.
var readDevices = pins.ReadDevices

// hookNotes is what the record keeps about the hooks for tunnels.
type hookNotes struct {
	Asked    pins.Hook      `json:"asked,omitempty"`    // xdp or tc; it holds until the user asks for another, or for auto
	Refusals map[int]string `json:"refusals,omitempty"` // what a driver said when it refused XDP, by interface index
}

// A hookChoice decides which interfaces unpack tunnels at XDP. To attach or detach XDP may reset a
// card's link, so a server that is set up keeps its hooks until the user asks for a hook.
type hookChoice struct {
	*hookNotes
	devices     *pins.Devices
	running     bool // the server has been set up since the boot
	requested   bool // this Up names a hook
	hasDirector bool // a director on this machine must not see the inner packets: it would balance them again
}

// request notes the hook that an Up names, if any.
func (c *hookChoice) request(hook pins.Hook) {
	if hook == "" {
		return
	}

	c.requested = true
	c.Asked = hook
	c.Refusals = nil
	if hook == pins.Auto {
		c.Asked = ""
	}
}

// wantsXDP reports whether an interface is to have XDP. current is the hook that it has, or "" for none.
func (c *hookChoice) wantsXDP(index int, current pins.Hook) bool {
	if pins.XDPMode(c.devices.ByIndex[index]) == pins.ModeGeneric {
		return false // another program's, or what an older version had to use
	}

	// Where XDP is no longer the best hook, its partner at TC takes the rest, unless the driver drops it.
	if current == pins.XDP && c.devices.IsPhysical(index) && !c.requested {
		return c.devices.ChooseOr(index, c.Asked) != pins.DropsLargeFrames
	}

	if c.hasDirector || c.devices.ChooseOr(index, c.Asked).Hook() != pins.XDP {
		return false
	}

	isNewAndIdle := current == "" && !c.devices.HasLiveCard(index)
	return current == pins.XDP || c.requested || !c.running || isNewAndIdle
}

// reasonFor returns why an interface has its hook.
func (c *hookChoice) reasonFor(i pins.Interface) pins.Reason {
	best := c.devices.ChooseOr(i.Index, c.Asked)

	switch {
	case i.Hook == best.Hook():
		return best
	case i.Hook == pins.XDP:
		return pins.DriverHasXDP
	case c.Refusals[i.Index] != "":
		return pins.DriverRefused
	case pins.XDPMode(c.devices.ByIndex[i.Index]) != "":
		return pins.XDPTaken
	}
	return pins.AvoidsReset
}

// explain adds the reason for an interface's hook, and for a card at TC the commands that would give it XDP. vip is any
// of the server's VIPs.
func (c *hookChoice) explain(i *pins.Interface, vip string) {
	why := c.reasonFor(*i)
	if why == pins.AvoidsReset && c.hasDirector {
		i.Why = "a director runs on this machine"
		return
	}

	advice := c.devices.Advise(i.Index, why, c.Refusals[i.Index])
	i.Why = why.String()
	i.Asked = why.Asked()
	i.Detail = advice.Detail
	if !c.hasDirector {
		i.Remedy = advice.Remedy("drover", "realserver", "up", "--keep", "--vip", vip, "--hook", string(advice.Then))
	}
}

// hookWarnings says where a hook that the user has just asked for is not in use.
func hookWarnings(cfg Config, notes hookNotes) (warnings []string) {
	if cfg.Hook == "" {
		return nil
	}
	if cfg.Tunnel != XDP {
		return []string{"the hook has no effect without the tunnel xdp"}
	}

	for _, index := range slices.Sorted(maps.Keys(notes.Refusals)) {
		if device, err := netlink.LinkByIndex(index); err == nil {
			name := device.Attrs().Name
			said := notes.Refusals[index]
			warnings = append(warnings, fmt.Sprintf("%s uses TC: %v (%s)", name, pins.DriverRefused, said))
		}
	}
	return warnings
}
