package attach

import (
	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/text/shell"
)

var loadWithVLANXDP = shell.Quote("drover", "datapath", "load", "--vlan-xdp")

// addAdvice says for each card at TC what its driver objects to, and which commands would give it XDP.
func addAdvice(f pins.Folder, interfaces []pins.Interface, attached Hooks, devices *pins.Devices) error {
	notes, err := readCardNotes(f)
	if err != nil {
		return err
	}

	for at := range interfaces {
		i := &interfaces[at]
		advise := devices.Advise
		command := []string{"drover", "datapath", "load"}
		if devices.CarriesVLANs(i.Index) {
			advise = devices.AdviseTrunk
			command = append(command, "--vlan-xdp")
		}

		advice := advise(i.Index, attached[i.Index], notes.Refusals[i.Index])
		i.Detail = advice.Detail
		i.Remedy = advice.Remedy(append(command, "--hook", string(advice.Then), "-i", i.Name)...)
	}

	addVLANAdvice(interfaces, attached, devices)
	return nil
}

// addVLANAdvice marks the VLANs whose cards strip tags again. It suggests --vlan-xdp for those, and for the VLANs whose trunk
// has no hook, but only once for each trunk.
func addVLANAdvice(interfaces []pins.Interface, attached Hooks, devices *pins.Devices) {
	strippers := map[int]string{}
	for _, trunk := range attached.Trunks() {
		if cards := devices.CardsThatStrip([]int{trunk}); len(cards) > 0 {
			strippers[trunk] = cards[0].Name
		}
	}

	advised := map[int]bool{}
	for at := range interfaces {
		i := &interfaces[at]
		vlan, _ := devices.VLAN(i.Index)

		isStripped := attached[i.Index] == pins.TrunkReadsTags && strippers[vlan.Trunk] != ""
		if isStripped {
			i.EffectiveHook = pins.TC
			i.EffectiveWhy = strippers[vlan.Trunk] + " strips VLAN tags"
		}

		if !advised[vlan.Trunk] && (isStripped || attached.trunkToAdd(i.Index, devices) != 0) {
			advised[vlan.Trunk] = true
			i.Remedy = []string{loadWithVLANXDP}
		}
	}
}
