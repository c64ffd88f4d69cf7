package zookeeper

import (
	"strings"
	"testing"
)

func TestInstanceKeepsOnlyShortTexts(t *testing.T) {
	long := strings.Repeat("a", 1000)
	data := `{"name":"` + long + `","address":"192.0.2.1","port":1,"payload":{"metadata":{"dubbo.endpoints":"[{\"protocol\":\"` + long + `\",\"port\":2}]"}}}`
	for wanted, length := range map[string]int{"dubbo": 32, long: len(long)} {
		p, err := parseInstance("node", []byte(data), wanted)
		if err != nil || len(p.application) != 64 || len(p.protocol) != length {
			t.Errorf("%.9s: got %v, and texts of %d and %d bytes", wanted, err, len(p.application), len(p.protocol))
		}
	}
}

func TestChangesAreBounded(t *testing.T) {
	c := changes{wake: make(chan struct{}, 1)}
	path := strings.Repeat("a", 1<<20)
	for range 2 {
		added := 0
		for added < 100 && c.add(path) {
			added++
		}

		if taken := len(c.take()); added != 31 || taken != added {
			t.Errorf("added %d paths of 1 MiB and took %d, want 31", added, taken)
		}
	}
}
