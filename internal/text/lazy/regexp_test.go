package lazy

import (
	"os"
	"testing"
)

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestCompile(t *testing.T) {
	if !panics(func() { Compile("(") }) {
		t.Error("a test does not notice a bad pattern")
	}

	defer func(args []string) { os.Args = args }(os.Args)

	os.Args = []string{"drover"}
	bad := Compile("(")
	if !panics(func() { bad.MatchString("") }) {
		t.Error("the first use does not compile the pattern")
	}
	if got := Compile(`\d+`).FindString("rs12"); got != "12" {
		t.Errorf("found %q, want 12", got)
	}
}
