package shell

import (
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
)

func TestSplitBesideTheShell(t *testing.T) {
	pieces := []string{"a", "é", "\xb5", " ", " ", "\t", "#", "=", `"`, `"`, "'", "'", `\`, `\\`}
	random := rand.New(rand.NewPCG(1, 2))
	var lines []string
	var script strings.Builder
	script.WriteString(`show() { for w; do printf '<%s>' "$w"; done; echo; }` + "\n")

	for range 3000 {
		var line strings.Builder
		for range random.IntN(10) {
			line.WriteString(pieces[random.IntN(len(pieces))])
		}

		if !strings.HasSuffix(line.String(), `\`) { // the shell would go on in the next line
			lines = append(lines, line.String())
			fmt.Fprintf(&script, "command eval %s || echo refused\n", Quote("show "+line.String()))
		}
	}

	sh := exec.Command("sh")
	sh.Stdin = strings.NewReader(script.String())

	out, err := sh.Output()
	if err != nil {
		t.Fatal(err)
	}

	want := strings.Split(string(out), "\n")
	for i, line := range lines {
		got := ""
		if words, err := Split(line); err != nil {
			got = "refused"
		} else if words != nil {
			got = "<" + strings.Join(words, "><") + ">"
		}

		if got != want[i] {
			t.Errorf("%q: got %q, want %q", line, got, want[i])
		}
	}
}
