package haproxy

import (
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// logVariables has the variables that only a log format may use.
var logVariables = map[string]model.Template{
	"t":    "{time_local}",
	"tr":   "{time_local}",
	"trl":  "{time_local}",
	"Tl":   "{time_local}",
	"Ts":   "{time_unix}",
	"ST":   "{status}",
	"B":    "{bytes_out}",
	"U":    "{bytes_in}",
	"Ta":   "{total_ms}",
	"Tt":   "{total_ms}",
	"Tc":   "{connect_ms}",
	"Tr":   "{first_byte_ms}",
	"b":    "{pool}",
	"s":    "{server}",
	"rc":   "{retries}",
	"r":    "{request_line}",
	"HV":   "{protocol}",
	"HQ":   "{query_suffix}",
	"sslv": "{tls_protocol}",
	"sslc": "{tls_cipher}",
}

// setLog sets the access log's format to the log-format of the first frontend that has one. A log never refuses a line.
func (s scope) setLog() {
	l, target := s.last("log-format"), s.last("log")
	if l == nil || l.err != nil || !s.http || target == nil || target.word(0) == "no" {
		return
	}

	format, _ := expandFormat(l.word(1), func(name string) (model.Template, error) {
		flags, rest, found := strings.Cut(name, "}")
		if !found || flags[0] != '{' {
			flags = ""
			rest = name
		}

		value, err := s.variable(rest)
		switch {
		case has("f ft", rest):
			value = route.QuoteTemplate(s.name())
		case logVariables[rest] != "":
			value = logVariables[rest]
		case err != nil || strings.Contains(string(value), "{map."):
			l.Note("a variable that Drover lacks is written as -")
			value = "-"
		}

		if strings.Contains(flags, "+Q") {
			value = `"` + value + `"`
		}

		return value, nil
	})

	if log := &s.Config.AccessLog; log.Format == "" || log.Format == format {
		log.Path = "-"
		log.Format = format
		l.Note("Drover logs to standard output, with its own form of times, and counts only the bytes of bodies")
	} else {
		l.Note("Drover has one format for all sites, and takes the first")
	}
}
