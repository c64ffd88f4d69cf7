package nginx

import (
	"os"
	"path"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

var logVariables = map[string]model.Template{
	"time_local":             "{time_local}",
	"time_iso8601":           "{time_iso}",
	"msec":                   "{time_unix}",
	"request":                "{request_line}",
	"status":                 "{status}",
	"body_bytes_sent":        "{bytes_out}",
	"request_time":           "{total_s}",
	"upstream_response_time": "{server_s}",
	"upstream_connect_time":  "{connect_s}",
	"upstream_header_time":   "{first_byte_s}",
	"upstream_status":        "{server_status}",
	"ssl_protocol":           "{tls_protocol}",
	"ssl_cipher":             "{tls_cipher}",
	"server_name":            "{site}",
}

// accessLog translates the first access_log whose file can be made, preferring one of the http
// block. Drover has one log.
func (im *importer) accessLog(http []*directive) {
	all := slices.Clone(http)
	(&directive{block: http}).walk(func(d *directive) { all = append(all, d) })

	for _, d := range all {
		file := d.arg(0)
		if d.name != "access_log" || !path.IsAbs(file) || strings.Contains(file, "$") || file == "/dev/null" {
			continue
		}

		if file == "/dev/stdout" || file == "/dev/stderr" || strings.HasPrefix(file, "/proc/") {
			file = "-"
		} else if _, err := os.Stat(path.Dir(file)); err != nil {
			continue
		}

		im.Config.AccessLog.Path = file
		d.Translate()

		if strings.Contains(strings.Join(d.args, " "), " if=") {
			d.Note("Drover logs every request")
		}

		definesFormat := func(f *directive) bool { return f.name == "log_format" && f.arg(0) == d.arg(1) }
		if i := slices.IndexFunc(http, definesFormat); i >= 0 {
			logFormat(http[i], &im.Config.AccessLog)
		}

		return
	}
}

func logFormat(d *directive, log *model.AccessLog) {
	words := d.args[1:]
	if escape, ok := strings.CutPrefix(words[0], "escape="); ok {
		log.JSON = escape == "json"
		words = words[1:]
	}

	text := strings.Join(words, "")
	last := 0
	for _, at := range variable.FindAllStringIndex(text, -1) {
		name := variableName(text[at[0]:at[1]])
		value, ok := logVariables[name]
		if !ok {
			value, ok = builtIn(name)
		}

		if !ok {
			value = "-"
			d.Note("Drover writes - for what it does not know, such as $" + name)
		}

		log.Format = log.Format + route.QuoteTemplate(text[last:at[0]]) + value
		last = at[1]
	}

	log.Format += route.QuoteTemplate(text[last:])
	if _, err := route.ParseLogFormat(log.Format); err != nil || log.Format == "" {
		*log = model.AccessLog{Path: log.Path}
		d.Note("Drover can't write this format, and writes the combined one")
	}

	d.Translate()
}
