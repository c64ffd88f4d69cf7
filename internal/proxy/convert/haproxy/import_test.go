package haproxy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/convert/samples"
)

func lookup(name string) (string, bool) {
	value, ok := samples.Variables[name]
	return value, ok
}

func TestSamples(t *testing.T) {
	folder := samples.Folder(t)
	for _, s := range samples.HAProxy {
		t.Run(s.Name, func(t *testing.T) {
			result, err := Import(folder+"/conf", s.HAProxy(), lookup)
			s.Check(t, result, err)
		})
	}
}

func TestWholeFiles(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"lost start", "http-request deny\n", "expected a section"},
		{"lost end", "listen web\nacl a path /adm", "without a line end"},
		{"address of an old version", "listen web :80\n", "<nil>"},
		{"variable that doubles", "global\n" + strings.Repeat("setenv A \"$A$A\"\n", 24), "too long"},
	} {
		if _, err := Import("conf", row.text, lookup); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%s: got %v, want %s", row.name, err, row.want)
		}
	}
}
