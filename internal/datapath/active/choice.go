package active

import (
	"fmt"
	"slices"
)

// A Kind names a data path.
type Kind string

// The data paths. Auto is none of them, and leaves the choice to Drover.
const (
	Auto Kind = ""
	BPF  Kind = "bpf"
	IPVS Kind = "ip_vs"
)

// ParseKind parses the value of --data-path.
func ParseKind(text string) (Kind, error) {
	if text == "auto" {
		return Auto, nil
	}

	if k := Kind(text); slices.Contains([]Kind{Auto, BPF, IPVS}, k) {
		return k, nil
	}

	return Auto, fmt.Errorf("%q: expected auto, bpf or ip_vs", text)
}

// Name returns the kind as a sentence has it.
func (k Kind) Name() string {
	if k == BPF {
		return "BPF"
	}
	return string(k)
}

// A Choice says which data path a network namespace uses, and why.
type Choice struct {
	Kind Kind   `json:"kind"`
	Why  string `json:"why"` // completes "because ..."
}

// String returns "ip_vs, because ...".
func (c Choice) String() string {
	if c.Why == "" {
		return c.Kind.Name()
	}
	return c.Kind.Name() + ", because " + c.Why
}

// facts are what a choice depends on.
type facts struct {
	running  Choice // what forwards here; Auto: nothing that Drover knows
	wanted   Kind   // by the operator
	earlier  Choice // what ran here before it was unloaded, or before this boot
	lacking  string // a feature that BPF needs and the kernel does not have
	inherits bool   // Drover is new here, and ip_vs holds services of its configuration
}

// choose picks the data path. Neither the operator's preference nor a new kernel replaces one that
// is running: that would break its connections.
func choose(f facts) (Choice, error) {
	var c Choice
	switch {
	case f.running.Kind != Auto:
		return f.running, nil
	case f.wanted != Auto:
		c = Choice{f.wanted, "it was chosen by hand"}
	case f.earlier.Kind != Auto:
		c = Choice{f.earlier.Kind, "this site ran on it before"}
	case f.lacking != "":
		c = withoutBPF(f.lacking)
	case f.inherits:
		c = Choice{IPVS, "it already had this configuration's services"}
	default:
		c = Choice{BPF, "the kernel has all that it needs"}
	}

	if c.Kind == BPF && f.lacking != "" {
		return c, fmt.Errorf("the data path is %v, but the kernel lacks %s: boot Linux 6.1 or later, or choose ip_vs with --data-path or data_path", c, f.lacking)
	}

	return c, nil
}

func withoutBPF(lacking string) Choice { return Choice{IPVS, "the kernel lacks " + lacking} }
