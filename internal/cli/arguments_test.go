package cli

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

func TestSplitPasted(t *testing.T) {
	t.Parallel()

	root := newRootCommand(ui.SystemEnv())
	for _, row := range []struct{ name, typed, want string }{ // _ is a non-breaking blank, | separates arguments
		{"a whole line", "config_check_-f_a.conf_--json", "config|check|-f|a.conf|--json"},
		{"a flag and its value", "config|check|--file_a.conf", "config|check|--file|a.conf"},
		{"after a flag", "config|check|--json_", "config|check|--json"},
		{"a value", "config|check|-f|my_file", "config|check|-f|my_file"},
		{"a value after =", "config|check|--file=my_file", "config|check|--file=my_file"},
		{"a value that looks like a flag", "acl|add|--reason|--in_x", "acl|add|--reason|--in_x"},
		{"an argument", "config|check|my_file", "config|check|my_file"},
		{"after --", "config|check|--|-f_x", "config|check|--|-f_x"},
	} {
		args := func(text string) []string { return strings.Split(strings.ReplaceAll(text, "_", "\u00a0"), "|") }
		if diff := cmp.Diff(args(row.want), splitPasted(root, args(row.typed))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}

func TestPastedArguments(t *testing.T) {
	t.Parallel()

	for line, want := range map[string]string{
		"config check –f x":               "drover: warning: argument 3: U+2013 (–) is a long dash: type - instead\n",
		"config check -f “x”":             "drover: warning: argument 4: U+201C (“) is a curly quote: type \" instead\n",
		"config check -f x\u3000y":        "drover: warning: argument 4: U+3000 is a non-breaking or wide blank: type a space instead\n",
		"ipvsadm -A\u00a0–t":              "ipvsadm: warning: argument 2: U+2013 (–) is a long dash: type - instead\n",
		"acl add --reason it’s --no-such": "drover: unknown flag",
		"config check -f /no/such/网站（旧）":  "drover: /no/such/",
	} {
		_, stderr, status := typed(t, strings.Split(line, " ")...)
		if status == 0 || !strings.HasPrefix(strings.Replace(stderr, "acl add: ", "", 1), want) {
			t.Errorf("%s: status %d, %q; want %q", line, status, stderr, want)
		}
	}
}
