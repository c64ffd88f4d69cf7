package doctor

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// question returns the exchange of a UDP client that asks again each second.
func question(text string, repeats int, answer string) exchange {
	return func(began time.Time) (client, server lvs.Side) {
		client = lvs.Side{Packets: 1 + repeats, Bytes: 30, Opening: text, Repeats: repeats}
		client.SentAt = began.Add(time.Duration(repeats) * time.Second)
		if answer != "" {
			server = lvs.Side{Packets: 1, Bytes: 60, Opening: answer, SentAt: began}
		}

		return client, server
	}
}

// answeredAfter returns an exchange whose server answers each repeat too, after a delay.
func answeredAfter(delay time.Duration, e exchange) exchange {
	return func(began time.Time) (client, server lvs.Side) {
		client, server = e(began)
		server.Packets = client.Packets
		server.LastAt = client.SentAt.Add(delay)

		return client, server
	}
}

func TestUDPQuestions(t *testing.T) {
	const query, answer, servfail = "id\x01\x00\x00\x01", "id\x81\x80\x00\x01", "id\x81\x82\x00\x01"
	const unansweredBySecond = " udp_unanswered 198.51.100.12"
	answered, once, repeated := question(query, 0, answer), question(query, 0, ""), question(query, 2, "")
	answeredThrice := question(query, 2, answer)
	junk := question("junk, twelve", 0, "")

	for _, row := range []struct {
		name          string
		site          func() *site
		port          uint16
		before, after func(int) exchange
		want          string
	}{
		{"answers", nat, 9000, anywhere(answered), anywhere(answered), "ok"},
		{"answers after a repeat", nat, 9000, anywhere(answered), anywhere(question(query, 1, answer)), "ok"},
		{"one server ignores repeats", nat, 9000, anywhere(answered), atSecond(repeated, answered), "critical" + unansweredBySecond},
		{"one server is silent", nat, 9000, anywhere(answered), atSecond(once, answered), "warning" + unansweredBySecond},
		{"all ignore repeats", nat, 9000, anywhere(answered), anywhere(repeated), "critical udp_unanswered"},
		{"all DNS servers are silent", nat, 53, anywhere(answered), anywhere(once), "warning udp_unanswered"},
		{"all NTP servers are silent", nat, 123, anywhere(answered), anywhere(junk), "warning udp_unanswered"},
		{"DNS never worked", nat, 53, anywhere(repeated), anywhere(repeated), "critical udp_unanswered"},
		{"one DNS server fails", nat, 53, anywhere(answered), atSecond(question(query, 0, servfail), answered), "warning clients_turned_away 198.51.100.12"},
		{"DNS replies get lost behind the director", nat, 53, anywhere(answered), anywhere(answeredAfter(0, answeredThrice)), "critical udp_unanswered"},
		{"DNS is slow", nat, 53, anywhere(answered), anywhere(answeredAfter(3*time.Second, answeredThrice)), "ok"},
		{"a client's pings look alike", nat, 9000, anywhere(answered), anywhere(answeredAfter(0, answeredThrice)), "ok"},
		{"junk for DNS", nat, 53, anywhere(answered), anywhere(junk), "ok"},
		{"one-way", nat, 514, anywhere(repeated), anywhere(repeated), "ok"},
		{"one-way with rare replies", nat, 9000, anywhere(answered), anywhere(once), "ok"},
		{"DR, no repeats", dr, 53, anywhere(once), anywhere(once), "ok"},
		{"DR, one repeat", dr, 53, anywhere(once), anywhere(question(query, 1, "")), "ok"},
		{"DR, repeats", dr, 53, anywhere(once), anywhere(repeated), "critical udp_unanswered"},
		{"DR, a protocol whose packets look alike", dr, 443, anywhere(once), anywhere(repeated), "ok"},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := newVisitors(t, row.site())
			v.clients = 5
			v.Services[0].Protocol = lvs.UDP
			v.Services[0].Addr = netip.AddrPortFrom(vip.Addr(), row.port)

			v.come(5, 15*time.Second, each(row.before))
			if v.come(5, 25*time.Second, each(row.after)); wordsOf(v.latest) != row.want {
				t.Errorf("%s: got %q, want %q", row.name, wordsOf(v.latest), row.want)
			}
		})
	}
}
