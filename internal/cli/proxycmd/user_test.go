package proxycmd

import (
	"fmt"
	"strings"
	"testing"
)

func TestProxyUser(t *testing.T) {
	for _, row := range []struct {
		name string
		uid  int
		want string
	}{
		{"", 0, "{65534 65534} <nil>"},
		{"54321", 0, "{54321 54321} <nil>"},
		{"54321", 54321, "<nil>"},
		{"root", 54321, "only root can"},
		{"no one", 0, "expected the name or number"},
	} {
		if got := fmt.Sprint(proxyUser(row.name, row.uid)); !strings.Contains(got, row.want) {
			t.Errorf("%+v: got %s", row, got)
		}
	}
}
