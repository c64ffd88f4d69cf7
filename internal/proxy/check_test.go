package proxy

import (
	"slices"
	"testing"

	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

func TestCheckFilesNamesEveryBadFile(t *testing.T) {
	c, _, err := proxyconf.Parse("f", `drover {
		site a {
			status 200 /nowhere/a.html
			path /b { status 200 /nowhere/b.html }
			path /c { status 200 /nowhere/b.html }
		}
		site d { certificate /nowhere/d.pem }
		site e { certificate /nowhere/e.pem }
		site f { certificate /nowhere/e.pem }
	}`)
	if err != nil {
		t.Fatal(err)
	}
	var lines []int
	for _, f := range CheckFiles("f", c) {
		lines = append(lines, f.At.Line)
	}
	if want := []int{2, 4, 7, 8}; !slices.Equal(lines, want) {
		t.Errorf("got errors in lines %v, want %v", lines, want)
	}
}
