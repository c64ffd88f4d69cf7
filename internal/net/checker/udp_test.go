package checker

import (
	"testing"
)

func TestUDP(t *testing.T) {
	t.Parallel()

	echo := func(b []byte) []byte { return b }
	nobody := closedPort(t)
	for _, c := range []struct {
		name string
		udp  UDP
		to   Endpoint
		want string
	}{
		{"an answer", UDP{Payload: []byte{1, 2, 3}, Require: true, Reply: []byte{1, 0xf2}, ReplyMask: []byte{0xff, 0x0f}, MaxReply: 255}, serveUDP(t, echo), "ok"},
		{"a wrong one", UDP{Payload: []byte{1, 2, 3}, Require: true, Reply: []byte{1, 3}, MaxReply: 255}, serveUDP(t, echo), "byte 2 of the answer is 02, expected 03"},
		{"a short one", UDP{Payload: []byte{1}, Require: true, Reply: []byte{1}, MinReply: 2, MaxReply: 9}, serveUDP(t, echo), "the answer has 1 bytes, expected 2 to 9"},
		{"nobody listens", UDP{MaxReply: 255}, nobody, "connection refused"},
	} {
		got := probeOnce(t, Check{Kind: KindUDP, Endpoint: c.to, UDP: &c.udp})
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestUDPSilent: a server that does not reply passes, unless require_reply is set.
func TestUDPSilent(t *testing.T) {
	t.Parallel()
	mute := serveUDP(t, func([]byte) []byte { return nil })
	for require, want := range map[bool]string{false: "ok", true: "no answer in TIMEOUT"} {
		probeSilent(t, Check{Kind: KindUDP, Endpoint: mute, UDP: &UDP{Require: require, MaxReply: 255}}, want)
	}
}
