package bfd

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
)

// TestKeepalivedPackets parses and encodes packets captured from keepalived 2.2.7.
func TestKeepalivedPackets(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name, bytes string
		want        Packet
	}{
		{
			"the first", "20400318a5fbbc5300000000000f4240000186a000000000",
			Packet{State: Down, Multiplier: 3, MyDiscr: 0xa5fbbc53, MinTx: time.Second, MinRx: 100 * time.Millisecond},
		},
		{
			"up, with a poll", "20e00318a5fbbc533a050810000186a0000186a000000000",
			Packet{State: Up, Poll: true, Multiplier: 3, MyDiscr: 0xa5fbbc53, YourDiscr: 0x3a050810, MinTx: 100 * time.Millisecond, MinRx: 100 * time.Millisecond},
		},
		{
			"expired", "21400318a5fbbc5300000000000f4240000186a000000000",
			Packet{Diagnostic: Expired, State: Down, Multiplier: 3, MyDiscr: 0xa5fbbc53, MinTx: time.Second, MinRx: 100 * time.Millisecond},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, err := hex.DecodeString(c.bytes)
			must.NoError(t, err)
			got, err := Parse(b)
			must.NoError(t, err)
			if diff := cmp.Diff(&c.want, got); diff != "" {
				t.Errorf("read (-want +got):\n%s", diff)
			}
			if made := hex.EncodeToString(got.Marshal()); made != c.bytes {
				t.Errorf("made %s, want %s", made, c.bytes)
			}
		})
	}
}

// TestRefused: Parse rejects the packets that RFC 5880 (Section 6.8.6) says to discard.
func TestRefused(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name   string
		change func([]byte) []byte
		want   string
	}{
		{"short", func(b []byte) []byte { return b[:23] }, "23 bytes, expected at least 24"},
		{"version", func(b []byte) []byte { b[0] = 0; return b }, "version 0, expected 1"},
		{"authenticated", func(b []byte) []byte { b[1] |= 4; return b }, "it is authenticated, and this session is not"},
		{"length too small", func(b []byte) []byte { b[3] = 23; return b }, "its length says 23, expected 24 to 24"},
		{"length too large", func(b []byte) []byte { b[3] = 26; return b }, "its length says 26, expected 24 to 24"},
		{"multiplier", func(b []byte) []byte { b[2] = 0; return b }, "multiplier 0"},
		{"multipoint", func(b []byte) []byte { b[1] |= 1; return b }, "it is for several receivers"},
		{"no sender", func(b []byte) []byte { clear(b[4:8]); return b }, "its sender has no discriminator"},
		{"no receiver", func(b []byte) []byte { clear(b[8:12]); return b }, "state Up without the receiver's discriminator"},
		{"poll and final", func(b []byte) []byte { b[1] |= 0x30; return b }, "poll and final at once"},
		{"none of these", func(b []byte) []byte { return append(b, 0) }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Parse(c.change((&Packet{State: Up, Multiplier: 3, MyDiscr: 1, YourDiscr: 2}).Marshal()))
			got := ""
			if err != nil {
				got = err.Error()
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("error (-want +got):\n%s", diff)
			}
		})
	}
}

// FuzzParse: every packet that parses survives a round trip unchanged.
func FuzzParse(f *testing.F) {
	f.Add((&Packet{State: Up, Poll: true, Multiplier: 3, MyDiscr: 1, YourDiscr: 2, MinTx: time.Second, MinRx: time.Millisecond}).Marshal())
	f.Add((&Packet{State: Down, Diagnostic: 31, ControlPlaneIndependent: true, Demand: true, Multiplier: 255, MyDiscr: 1<<32 - 1, MinEchoRx: 1}).Marshal())

	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := Parse(b)
		if err != nil {
			return
		}

		made := p.Marshal()
		again, err := Parse(made)
		if err != nil {
			t.Fatalf("%x made of %x: %v", made, b, err)
		}
		if diff := cmp.Diff(p, again); diff != "" {
			t.Errorf("(-read +made and read):\n%s", diff)
		}

		made[3] = b[3] // the input's length may include trailing bytes
		if diff := cmp.Diff(b[:packetSize], made); diff != "" {
			t.Errorf("(-read +made):\n%s", diff)
		}

		_ = p.Diagnostic.String() + p.State.String()
	})
}
