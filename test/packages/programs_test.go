package packages

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

// providers maps each program that Drover runs to its packages on Debian and on Red Hat. "" means
// that every system has it.
var providers = map[string][2]string{
	"/bin/cat": {}, "/proc/self/exe": {}, "bash": {}, "cp": {}, "sh": {}, "nsenter": {}, "unshare": {}, "systemctl": {},
	"/usr/lib/frr/":      {"frr", "frr"},
	"bird":               {"bird2", "bird"},
	"curl":               {"curl", "curl"},
	"debootstrap":        {"debootstrap", "debootstrap"},
	"git":                {"git", "git"},
	"ip":                 {"iproute2", "iproute"},
	"mariadb":            {"mariadb-client", "mariadb"},
	"mariadb-backup":     {"mariadb-backup", "mariadb-backup"},
	"mariadb-binlog":     {"mariadb-server", "mariadb"},
	"mariadb-install-db": {"mariadb-server", "mariadb-server"},
	"mariadbd":           {"mariadb-server", "mariadb-server"},
	"mbstream":           {"mariadb-backup", "mariadb-backup"},
	"modprobe":           {"kmod", "kmod"},
	"my_print_defaults":  {"mariadb-client", "mariadb-server"},
	"mysql":              {"mysql-client", "mysql"},
	"mysqlbinlog":        {"mysql-server", "mysql"},
	"mysqld":             {"mysql-server", "mysql-server"},
	"nft":                {"nftables", "nftables"},
	"nginx":              {"nginx", "nginx"},
	"rsync":              {"rsync", "rsync"},
	"ssh":                {"openssh-client", "openssh-clients"},
	"ssh-keygen":         {"openssh-client", "openssh-clients"},
	"tar":                {"", "tar"},
}

// runs matches a call that runs or looks for a program with a constant name.
var runs = regexp.MustCompile(`(?:exec\.Command\(|exec\.LookPath\(|(?:exec\.CommandContext|tool\.Command)\(\w+, )"([^"]+)"`)

func TestProgramsAreDeclared(t *testing.T) {
	text, err := os.ReadFile("../../deploy/nfpm/drover.yaml")
	must.NoError(t, err)

	deb, rpm, _ := strings.Cut(string(text), "\n  rpm:")
	declared := [2][]string{listed(deb), listed(rpm)}
	for program, file := range programsRun(t) {
		packages, known := providers[program]
		if !known {
			t.Errorf("%s runs %s: add it to providers, and its package to deploy/nfpm/drover.yaml", file, program)
		}

		for i, kind := range []string{"deb", "rpm"} {
			if packages[i] != "" && !slices.Contains(declared[i], packages[i]) {
				t.Errorf("%s runs %s, but the .%s does not declare %s", file, program, kind, packages[i])
			}
		}
	}
}

// listed returns the names in the depends, recommends and suggests of a part of nfpm's configuration.
func listed(text string) (names []string) {
	for _, list := range regexp.MustCompile(`(?:depends|recommends|suggests): \[([^\]]*)`).FindAllStringSubmatch(text, -1) {
		names = append(names, strings.Fields(strings.ReplaceAll(list[1], ",", " "))...)
	}
	return names
}

// programsRun maps the programs that the product runs to a source file that does.
func programsRun(t *testing.T) map[string]string {
	programs := map[string]string{}
	source := os.DirFS("../..")
	for _, folder := range []string{"cmd", "internal"} {
		err := fs.WalkDir(source, folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}

			code, err := fs.ReadFile(source, path)
			for _, call := range runs.FindAllSubmatch(code, -1) {
				programs[string(call[1])] = path
			}

			return err
		})
		must.NoError(t, err)
	}

	if programs["ip"] == "" {
		t.Fatal("found no call that runs ip")
	}

	return programs
}
