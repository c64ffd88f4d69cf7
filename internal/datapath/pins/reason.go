package pins

// A Hook is the place in the kernel where a program gets an interface's packets.
type Hook string

const (
	XDP Hook = "xdp" // in the driver
	TC  Hook = "tc"  // at the ingress of traffic control, which every device has

	Auto Hook = "auto" // asks Drover to choose
)

// A Reason says which hook an interface gets, and why. Pinned maps hold these numbers: add new ones at the end.
type Reason uint32

// The reasons.
const (
	DriverHasXDP Reason = iota + 1
	AskedForXDP
	AskedForTC
	VirtualDevice
	DriverLacksXDP
	DriverRefused
	CarriesVLANs
	VirtualPort
	XDPTaken
	WasGeneric
	DriverUnsafe
	NotNamed
	XDPNotLoaded
	HidesHeaders
	AvoidsReset
	DropsLargeFrames
	DropsAtFirst
	ReadsTags       // a trunk: XDP takes the frames of its VLANs, and TC the untagged ones
	AskedToReadTags // the same, on a trunk for which the user chose XDP
	TrunkReadsTags  // a VLAN of such a trunk
)

var reasonTexts = map[Reason]string{
	DriverHasXDP:   "its driver has XDP",
	AskedForXDP:    "you chose it",
	AskedForTC:     "you chose it",
	VirtualDevice:  "it is a virtual device",
	DriverLacksXDP: "its driver has no XDP",
	DriverRefused:  "its driver refused XDP",
	CarriesVLANs:   "it carries VLANs",
	VirtualPort:    "not all its ports are network cards",
	XDPTaken:       "another program uses XDP",
	WasGeneric:     "it had no native XDP before the upgrade",
	DriverUnsafe:   "XDP on vmxnet3 may send frames of the wrong size",
	NotNamed:       "a service needs it, and you did not name it",
	XDPNotLoaded:   "the programs for XDP are not loaded",
	HidesHeaders:   "its driver hides the headers from XDP at this MTU",
	AvoidsReset:    "attaching XDP may reset its link",

	DropsLargeFrames: "with XDP, its driver drops large frames",
	DropsAtFirst:     "its driver drops large frames after XDP is attached",

	ReadsTags:       "XDP takes only the frames of its VLANs",
	AskedToReadTags: "XDP takes only the frames of its VLANs",
	TrunkReadsTags:  "its card reads VLAN tags at XDP",
}

// String returns the reason as a clause that completes "eth0 uses TC, because".
func (r Reason) String() string { return reasonTexts[r] }

// Hook returns the hook that the reason implies.
func (r Reason) Hook() Hook {
	if r == DriverHasXDP || r == AskedForXDP || r == TrunkReadsTags {
		return XDP
	}
	return TC
}

// ReadsTags reports whether the interface is a trunk whose XDP program reads tags.
func (r Reason) ReadsTags() bool { return r == ReadsTags || r == AskedToReadTags }

// RunsXDP reports whether an XDP program is attached to the interface itself.
func (r Reason) RunsXDP() bool { return r == DriverHasXDP || r == AskedForXDP || r.ReadsTags() }

// ForcesXDP reports whether the user chose XDP, whatever the device is.
func (r Reason) ForcesXDP() bool { return r == AskedForXDP || r == AskedToReadTags }

// SparesAttached reports whether a reason for TC speaks only against attaching XDP. Where XDP runs already, it loses no
// frame, and may stay.
func (r Reason) SparesAttached() bool { return r == HidesHeaders || r == DropsAtFirst }

// Asked reports whether the user chose the hook explicitly.
func (r Reason) Asked() bool { return r.ForcesXDP() || r == AskedForTC }
