package datapath

import (
	"errors"
	"fmt"
	"net"

	"github.com/drover-lvs/drover/internal/datapath/attach"
)

// Inspect returns the interfaces that lack the hook that they need, and whether the sysctls that forwarding needs are
// set. Unlike Reconcile, it repairs nothing. Errors: ErrNotLoaded, OtherVersionError.
func Inspect() (unhooked []string, sysctlsSet bool, err error) {
	var s *survey
	err = withFolder(func(f folder) error {
		v, err := f.openToRead()
		if err != nil {
			return err
		}
		s, err = f.survey(v, attach.Needs{})
		return errors.Join(err, v.close())
	})
	if err != nil {
		return nil, false, err
	}

	all, err := net.Interfaces()
	if err != nil {
		return nil, false, fmt.Errorf("list interfaces: %w", err)
	}

	for _, i := range all {
		if s.LacksHook(i.Index) {
			unhooked = append(unhooked, i.Name)
		}
	}

	return unhooked, !s.staleSysctl, nil
}
