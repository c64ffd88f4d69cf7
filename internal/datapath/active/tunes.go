package active

import (
	"slices"

	"github.com/drover-lvs/drover/internal/datapath"
)

// UnsupportedTunes lists the sysctls of ip_vs that "drover tune" does not set, with the reason.
func UnsupportedTunes() []datapath.NoTuneError {
	all := slices.Clone(datapath.UnsupportedTunes)
	if Current().Kind == IPVS {
		for i := range all {
			all[i].Reason = "use sysctl net.ipv4.vs." + all[i].Name
		}
	}

	return all
}

// CheckTune returns an error if a tune is known, but is not one that the data path has.
func CheckTune(name string) error {
	for _, unsupported := range UnsupportedTunes() {
		if unsupported.Name == name {
			return &unsupported
		}
	}

	if Current().Kind == IPVS {
		return checkKernelTune(name)
	}

	return nil
}

func checkKernelTune(name string) error {
	return refuseIf(slices.Contains([]string{"batch_rate", "half_open_max", "reschedule_conn"}, name), &NeedsBPFError{name + " needs", "see drover tune list"})
}

// Tunes returns each of Drover's tunes that this kernel has as a sysctl.
func (t kernelTable) Tunes() (all []datapath.Tune) {
	for _, tune := range datapath.DefaultTunes() {
		var err error
		tune.Value, err = t.Setting(tune.Name)
		if err == nil {
			all = append(all, tune)
		}
	}

	return all
}

func (t kernelTable) SetTunes(to ...datapath.Tune) error {
	for _, tune := range to {
		if err := checkKernelTune(tune.Name); err != nil {
			return err
		}
		if err := t.Set(tune.Name, tune.Value); err != nil {
			return err
		}
	}

	return nil
}

func (t kernelTable) ResetTunes() error {
	for _, tune := range t.Tunes() {
		if err := t.Set(tune.Name, tune.Default); err != nil {
			return err
		}
	}
	return nil
}
