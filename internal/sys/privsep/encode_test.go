package privsep

import (
	"net/netip"
	"reflect"
	"regexp"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

type sample struct {
	Name      string
	off, same *bool
	numbers   [2]int8
	Share     float64
	Empty     []uint16
	Data      []byte
	Routes    map[netip.Addr]struct{ on bool }
	Nothing   any
}

func newSample() *sample {
	off := new(false)
	return &sample{"\xd6\xd0", off, off, [2]int8{-1, 7}, 0.5, []uint16{}, []byte{0, 1}, map[netip.Addr]struct{ on bool }{netip.MustParseAddr("fe80::1%e0"): {true}}, nil}
}

func TestValuesArriveUnchanged(t *testing.T) {
	var got sample
	data := must.Get(encode(newSample()))
	if err := decode(data, &got); err != nil || !reflect.DeepEqual(&got, newSample()) || got.off != got.same {
		t.Errorf("got %+v, %v", got, err)
	}

	for n := range data {
		if decode(data[:n], new(sample)) == nil {
			t.Errorf("the first %d bytes pass", n)
		}
	}

	var pattern regexp.Regexp
	if err := decode(must.Get(encode(regexp.MustCompile("^a+b"))), &pattern); err != nil || !pattern.MatchString("aab") {
		t.Errorf("the pattern is lost: %v", err)
	}

	_, err := encode(&sample{Nothing: 1})
	contains(t, err, "of type interface")
	contains(t, decode([]byte{1}, new(any)), "of type interface")
	contains(t, decode([]byte{1, 0xff, 0xff, 0x7f}, new([]int)), "cut short")
	contains(t, decode([]byte{1, 1, 1}, new(netip.Addr)), "unexpected slice size")
}

func TestDamagedValuesDoNotPanic(*testing.T) {
	data := must.Get(encode(newSample()))
	for i := range data {
		for range 256 {
			data[i]++
			_ = decode(data, new(sample))
		}
	}
}
