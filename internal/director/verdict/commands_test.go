package verdict

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestOnlyKnownCommandsOfAgentsAreOffered(t *testing.T) {
	const same = "as sent"
	for _, row := range []struct {
		code       status.Code
		sent, want string
	}{
		{status.AnswersARP, "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.eth0/7.arp_announce=2", same},
		{status.AnnouncesARP, "sysctl -w 'net.ipv4.conf.网卡.arp_announce'=2", same},
		{status.AnswersARP, "ip address delete 2001:db8::100/128 dev eth0.7", same},
		{status.DiskFull, "df -i", same},
		{status.AnswersARP, "sysctl -w net.ipv4.conf.all.arp_ignore=1; reboot", "drover doctor"},
		{status.AnswersARP, "sysctl -w net.ipv4.ip_forward=0", "drover doctor"},
		{status.AnswersARP, "ip address delete 192.0.2.100/32 dev $(reboot)", "drover doctor"},
		{status.DiskFull, "df -h\nreboot", "df"},
		{status.MemoryLow, "reboot", ""},
	} {
		j := &judge{Snapshot: &status.Snapshot{}, seen: map[identity]bool{}}
		m := &status.Machine{Name: "rs1"}
		m.Faults = []status.Fault{{Code: row.code, Values: status.Values{"command": row.sent, "command_zh": "forged", "machine_zh": "forged"}}}
		j.faults(m)

		p := j.problems[0]
		if want := strings.Replace(row.want, same, row.sent, 1); p.Command != want {
			t.Errorf("%q: got %q, want %q", row.sent, p.Command, want)
		}
		if chinese := p.Chinese.What + p.Chinese.Why + p.Chinese.Advice; strings.Contains(chinese, "forged") {
			t.Errorf("%q: in Chinese: %s", row.sent, chinese)
		}
	}
}
