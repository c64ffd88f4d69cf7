package pins

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestAllowed(t *testing.T) {
	const net, bpf, perfmon, admin = 1 << unix.CAP_NET_ADMIN, 1 << unix.CAP_BPF, 1 << unix.CAP_PERFMON, 1 << unix.CAP_SYS_ADMIN
	tests := []struct {
		name         string
		capabilities uint64
		want         bool
	}{
		{"none", 0, false},
		{"all", ^uint64(0), true},
		{"the three", net | bpf | perfmon, true},
		{"administrator of old", net | admin, true},
		{"no network", bpf | perfmon | admin, false},
		{"no loops", net | bpf, false},
		{"network alone", net, false},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := checkCapabilities(test.capabilities)
			if (err == nil) != test.want || err != nil && !errors.Is(err, lvs.ErrPermission) {
				t.Errorf("got %v, want allowed %v", err, test.want)
			}
		})
	}
}
