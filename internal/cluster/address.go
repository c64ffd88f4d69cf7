package cluster

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
)

// ErrElsewhere means that a machine has a member's identity but not its address. It is a copy of that member's disk, or
// its address has changed. It must not act as the member, which may be running.
var ErrElsewhere = errors.New("this machine lacks its address in the cluster")

// OpenAtHome is Open for work in the member's name. It fails if CheckAddress does.
func OpenAtHome(folder string) (*Session, error) {
	s, err := Open(folder)
	if err != nil {
		return nil, err
	}

	if err := s.CheckAddress(); err != nil {
		s.Close()
		return nil, err
	}

	return s, nil
}

// CheckAddress returns an error that matches ErrElsewhere, and says what to do, unless this machine has its address.
func (s *Session) CheckAddress() error {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return fmt.Errorf("list this machine's addresses: %w", err)
	}
	return checkAddress(s.Self(), own)
}

func checkAddress(self Machine, own []net.Addr) error {
	want := self.Address.Addr().WithZone("")
	if want.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		p, err := netip.ParsePrefix(a.String())
		return err == nil && p.Addr() == want
	}) {
		return nil
	}

	return fmt.Errorf("%w, %v: if it has moved, run drover cluster move. If it is only a copy of %s, run drover cluster leave --force, and join again",
		ErrElsewhere, want, self.Name)
}
