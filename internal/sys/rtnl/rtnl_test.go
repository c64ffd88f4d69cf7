package rtnl

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/vishvananda/netlink"
)

func TestRetry(t *testing.T) {
	for _, row := range []struct {
		name        string
		interrupted int
		then, want  error
		reads       int
	}{
		{"interrupted twice", 2, nil, nil, 3},
		{"another error", 0, io.EOF, io.EOF, 1},
		{"always interrupted", 1000, nil, netlink.ErrDumpInterrupted, attempts},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				reads := 0
				got, err := Retry(func() ([]int, error) {
					reads++
					if reads <= row.interrupted {
						return []int{reads}, netlink.ErrDumpInterrupted
					}
					return []int{reads}, row.then
				})
				if !errors.Is(err, row.want) || got[0] != row.reads {
					t.Errorf("got read %v and %v, want read %d and %v", got, err, row.reads, row.want)
				}
			})
		})
	}
}
