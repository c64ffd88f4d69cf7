package internal_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestSecurityPageNamesRealTests(t *testing.T) {
	page, err := os.ReadFile("../docs/design/security.md")
	must.NoError(t, err)
	tests, err := exec.Command("grep", "-rh", "--include=*_test.go", "^func Test", ".", "../cmd", "../test").Output()
	must.NoError(t, err)

	for _, m := range regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(string(page), -1) {
		if !strings.Contains(string(tests), "func "+m[1]+"(") {
			t.Errorf("docs/design/security.md names %s, which does not exist", m[1])
		}
	}
}
