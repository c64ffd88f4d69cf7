package lamp

import (
	"fmt"
	"strings"
	"testing"
)

func TestCompareOrders(t *testing.T) {
	for _, row := range []struct{ name, stored, want string }{
		{"all there", "b a", "<nil>"},
		{"one whose answer was lost", "a b c", "<nil>"},
		{"lost", "a c", "1 of 2 lost, 0 doubled"},
		{"doubled", "a b b", "0 of 2 lost, 1 doubled"},
	} {
		if got := fmt.Sprint(compareOrders([]string{"a", "b"}, strings.Fields(row.stored))); got != row.want {
			t.Errorf("%s: got %s, want %s", row.name, got, row.want)
		}
	}
}
