package internal_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestSecurityPageNamesRealTests(t *testing.T) {
	page, err := os.ReadFile("../SECURITY.md")
	if err != nil {
		t.Fatal(err)
	}
	tests, err := exec.Command("grep", "-rh", "--include=*_test.go", "^func Test", ".", "../cmd", "../test").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(string(page), -1) {
		if !strings.Contains(string(tests), "func "+m[1]+"(") {
			t.Errorf("SECURITY.md names %s, which does not exist", m[1])
		}
	}
}
