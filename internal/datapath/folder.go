package datapath

import (
	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/pins"
)

// A folder is where the data path of one network namespace is pinned.
type folder struct{ pins.Folder }

// ownFolder returns that of the calling thread's network namespace. It may not exist.
func ownFolder() (folder, error) {
	f, err := pins.Own(pins.Director)
	return folder{f}, err
}

// Interface is one that the data path is attached to.
type Interface = pins.Interface

// attach attaches the entry in the modes that chooseModes chose, or everywhere in generic mode.
func (f folder) attach(entry *ebpf.Program, interfaces []Interface, generic bool) (warnings []string, err error) {
	w, err := readWays()
	if err != nil {
		return nil, err
	}
	reasons := map[int]string{}
	for _, i := range interfaces {
		switch {
		case generic:
			reasons[i.Index] = "as asked for; native mode is faster"
		case i.Mode == pins.ModeGeneric:
			reasons[i.Index] = w.whyGeneric(i.Index)
		}
	}
	return f.Attach(entry, interfaces, reasons)
}
