package datapath

import (
	"errors"
	"fmt"
	"net"
	"slices"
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
		s, err = f.survey(v, needs{})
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
		_, wanted := s.to[i.Index]
		if _, has := s.from[i.Index]; wanted && (!has || slices.Contains(s.lost, i.Index)) || slices.Contains(s.excess, i.Index) {
			unhooked = append(unhooked, i.Name)
		}
	}
	return unhooked, !s.staleSysctl, nil
}
