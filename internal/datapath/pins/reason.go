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

// The reasons. The first two choose XDP, all others TC.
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
}

// String returns the reason as a clause that completes "eth0 uses TC, because".
func (r Reason) String() string { return reasonTexts[r] }

// Hook returns the hook that the reason implies.
func (r Reason) Hook() Hook {
	if r == DriverHasXDP || r == AskedForXDP {
		return XDP
	}
	return TC
}

// SparesAttached reports whether a reason for TC speaks only against attaching XDP. Where XDP runs already, it loses no
// frame, and may stay.
func (r Reason) SparesAttached() bool { return r == HidesHeaders || r == DropsAtFirst }

// Asked reports whether the user chose the hook explicitly.
func (r Reason) Asked() bool { return r == AskedForXDP || r == AskedForTC }
