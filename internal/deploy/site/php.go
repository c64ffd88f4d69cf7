package site

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

var (
	parseSetting      = matching(`[A-Za-z][\w.]*`, "the name of a setting in php.ini")
	parseSettingValue = matching(`;?|[^\x00-\x1f\x7f']*[^\x00-\x1f\x7f';]`, "a value without single quotes, control characters, or a ; at its end")
)

const errorLevel = `E_(ALL|ERROR|WARNING|PARSE|NOTICE|STRICT|DEPRECATED|RECOVERABLE_ERROR|(CORE|COMPILE|USER)_(ERROR|WARNING)|USER_(NOTICE|DEPRECATED))`

// phpSwitches are the settings that are on or off, and that owners often set. PHP reads any unknown word as Off.
const phpSwitches = `allow_url_\w+|expose_php|file_uploads|log_errors|short_open_tag|` +
	`opcache\.(enable|enable_cli|save_comments|validate_\w+)|session\.(cookie_httponly|cookie_secure|use_\w+)`

// phpForms has the form of each kind of setting that PHP misreads without an error: it takes 5m for 5 seconds, 5,000 for
// 5, and 256MB for 256 bytes. The first row whose names match counts.
var phpForms = []struct{ names, form, expected string }{
	{`memory_limit|post_max_size|upload_max_filesize`, `-1|0|\d{5,}|\d+[kKmMgG]`, "a size with its unit, such as 256M"},
	{phpSwitches, `(?i:on|off|true|false|yes|no|none|\d?)`, "On or Off"},
	{`opcache\.max_accelerated_files`, `\d+`, "a number without separators or a unit, such as 20000"},
	{`opcache\.memory_consumption`, `\d+[mM]?`, "a number of megabytes, such as 256"},
	{`opcache\.interned_strings_buffer`, `\d+`, "a number of megabytes without a unit, such as 16"},
	{`.*size`, `-?\d+[kKmMgG]?`, "a size such as 256M"},
	{`session\.cache_expire`, `\d+`, "a number of minutes without a unit"},
	{`max_\w+_time|.*(lifetime|timeout|_ttl|revalidate_freq)`, `-?\d+s?`, "a number of seconds, such as 300"},
	{`(.*\.)?max_.*|pcre\..*_limit`, `-?\d+[kKmM]?`, "a number without separators, such as 5000"},
	{`error_reporting`, `(` + errorLevel + `\b|-?\d+|[ &|~^()])+`, `PHP's constants, such as "E_ALL & ~E_NOTICE"`},
	{`open_basedir|include_path`, `([^;, ]|[;,][^;,/. ]| [^;,/ ])*`, "folders with : between them"},
	{`disable_(functions|classes)`, `[\w\\, ]*`, "names with commas between them"},
}

func readPHP(s *Site, l *keyword.Line) error {
	words := l.Statement().Values()
	if len(words) != 2 || l.Statement().HasBlock {
		return errors.New(`expected a name and one value without "=", such as: php memory_limit 256M`)
	}

	name, err := parseSetting(words[0])
	if err != nil {
		return err
	}

	if _, twice := s.PHP[name]; twice {
		return fmt.Errorf("%s is set twice: keep one line", name)
	}

	if s.PHP == nil {
		s.PHP = map[string]string{}
	}

	s.PHP[name], err = parseSettingValue(words[1])
	if err != nil {
		return err
	}

	return checkPHPForm(name, words[1])
}

// checkPHPForm refuses a value that PHP would read as something else.
func checkPHPForm(name, value string) error {
	if looksOn, _ := regexp.MatchString(`^(?i)(enabled?|y)$`, value); looksOn {
		return fmt.Errorf("PHP reads %s as Off: write On", value)
	}

	for _, row := range phpForms {
		if applies, _ := regexp.MatchString(`^(?:`+row.names+`)$`, name); applies {
			_, err := matching(row.form, row.expected)(value)
			return err
		}
	}

	return nil
}
