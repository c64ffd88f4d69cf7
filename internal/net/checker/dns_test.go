package checker

import (
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

func TestDNS(t *testing.T) {
	t.Parallel()

	answerWith := func(code dnsmessage.RCode) func([]byte) []byte {
		return func(question []byte) []byte {
			var m dnsmessage.Message
			if err := m.Unpack(question); err != nil {
				return nil
			}
			if m.Questions[0].Name.String() != "example.com." || m.Questions[0].Type != dnsmessage.TypeMX {
				code = dnsmessage.RCodeRefused
			}

			m.Response = true
			m.RCode = code
			reply, _ := m.Pack()

			return reply
		}
	}

	for _, c := range []struct {
		name    string
		answer  func([]byte) []byte
		timeout time.Duration
		want    string
	}{
		{"an answer", answerWith(dnsmessage.RCodeSuccess), time.Minute, "ok"},
		{"a failure", answerWith(dnsmessage.RCodeServerFailure), time.Minute, "the answer is ServerFailure"},
		{"another question's answer", func([]byte) []byte { return make([]byte, 12) }, 200 * time.Millisecond, "no answer in 200ms"},
	} {
		got := probeOnce(t, Check{Kind: KindDNS, Endpoint: serveUDP(t, c.answer), DNS: &DNS{Type: "MX", Name: "example.com"}, Timing: Timing{Timeout: c.timeout}})
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
