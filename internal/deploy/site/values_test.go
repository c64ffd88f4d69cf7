package site

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestValuesMeanWhatTheySay(t *testing.T) {
	const job = "cron a @daily "

	for line, want := range map[string]string{ // the value, or a part of the error after "!"
		job + `"curl \"http://a/?b&c\""`:        `curl "http://a/?b&c"`,
		job + `'find . -name "*.tmp"' # tidy`:   `find . -name "*.tmp"`,
		job + `"find . -exec rm {} \;"#tidy`:    `find . -exec rm {} \;`,
		job + `"curl "http://a/?b&c""`:          `!write \" inside`,
		job + `"echo "a b""`:                    `!write \" inside`,
		job + `"curl "http://a/#b""`:            `!write \" inside`,
		job + `'echo 'a''`:                      `!write \" inside`,
		`build "make "a""`:                      `!write \" inside`,
		`migrate "make "a""`:                    `!write \" inside`,
		job + `./a#b`:                           "!# would cut",
		job + `./a #b`:                          "./a",
		job + `./a# b`:                          "./a",
		job + `"date +%F '+%F'"`:                `date +%F '+%F'`,
		job + `"date +\%F"`:                     `date +\%F`,
		job + `"echo 'a' \' +\%F"`:              `echo 'a' \' +\%F`,
		job + `'echo "$(date +\%F)"'`:           `echo "$(date +\%F)"`,
		job + "'echo \"`date +\\%F`\"'":         "echo \"`date +\\%F`\"",
		job + `"sql 'LIKE 100\%'"`:              `sql 'LIKE 100\%'`,
		job + `"date '+\%F'"`:                   "!write % alone",
		job + `'date "+$(a)\%F"'`:               "!write % alone",
		job + `"echo $(date '+\%-d')"`:          "!write % alone",
		job + `"a &>/dev/null"`:                 "!write >FILE 2>&1",
		job + `"a '&>' \&> b"`:                  `a '&>' \&> b`,
		`exclude public\dumps`:                  "!/ between folders",
		`php session.cookie_httponly Ja`:        "!On or Off",
		`php session.cookie_httponly ON`:        "ON",
		`php opcache.max_accelerated_files 20k`: "!without separators or a unit",
		`php open_basedir "/a /b"`:              "!with : between",
		`php open_basedir "/a b:/c"`:            "/a b:/c",
		`php user_agent a#b`:                    "!# would cut",
		`php user_agent a!b`:                    "!! would cut",
		`php user_agent "a#b"`:                  "a#b",
		`php url_rewriter.tags a="b"`:           `!write \" inside`,
		`php memory_limit -1`:                   "-1",
		`php memory_limit 268435456`:            "268435456",
		`php memory_limit 256`:                  "!with its unit",
		`php memory_limit 256MB`:                "!with its unit",
		`php realpath_cache_size 1.5M`:          "!a size",
		`php opcache.max_file_size 1G`:          "1G",
		`php opcache.memory_consumption 1G`:     "!megabytes",
		`php opcache.memory_consumption 256M`:   "256M",
		`php max_execution_time 300s`:           "300s",
		`php max_execution_time 5m`:             "!seconds",
		`php session.gc_maxlifetime 24h`:        "!seconds",
		`php session.cache_expire 3h`:           "!minutes",
		`php max_input_vars 5,000`:              "!without separators",
		`php error_reporting E_ALL^E_NOTICE`:    "E_ALL^E_NOTICE",
		`php error_reporting E_ALL,E_NOTICE`:    "!constants",
		`php error_reporting E_WARN`:            "!constants",
		`php open_basedir /a,b:/c`:              "/a,b:/c",
		`php open_basedir /a;/b`:                "!with : between",
		`php disable_functions "exec, system"`:  "exec, system",
		`php disable_functions exec;system`:     "!commas",
		`php log_errors enabled`:                "!write On",
		"mail {\nuser a#b\n}":                   "!# would cut",
	} {
		s, err := read(t, small+line+"\n")

		if part, refused := strings.CutPrefix(want, "!"); refused {
			if !strings.Contains(fmt.Sprint(err), part) {
				t.Errorf("%s: got %v, want %q", line, err, part)
			}
			continue
		}

		var got string
		for _, job := range s.Jobs {
			got = job.Command
		}
		for _, value := range s.PHP {
			got = value
		}

		if got != want || err != nil {
			t.Errorf("%s: got %s and %v, want %s", line, got, err, want)
		}
	}
}

func TestLongPasswordIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())

	for length, accepted := range map[int]bool{maxPassword: true, maxPassword + 1: false} {
		must.NoError(t, os.WriteFile("password", []byte(strings.Repeat("x", length)), 0o600))
		if err := (&Mail{PasswordFile: "password"}).readPassword(); (err == nil) != accepted {
			t.Errorf("%d bytes: %v", length, err)
		}
	}
}
