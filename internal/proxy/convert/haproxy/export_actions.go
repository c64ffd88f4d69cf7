package haproxy

import (
	"cmp"
	"fmt"
	"mime"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	templatePart = lazy.Compile(`\{\{|\{[^{}]*\}|%`)
	formats      = map[string]string{
		"{{":             "{",
		"%":              "%%",
		"{client_ip}":    "%[src]",
		"{client_port}":  "%[src_port]",
		"{local_ip}":     "%[dst]",
		"{local_port}":   "%[dst_port]",
		"{original_uri}": "%[var(txn.uri)]",
		"{sni}":          "%[ssl_fc_sni]",
		"{method}":       "%[capture.req.method]",
		"{path}":         "%[var(txn.raw_path)]",
	}
	notInVariable = lazy.Compile(`[^a-z0-9_]`)
)

// variableOf returns the name of the variable that holds a part of a template, such as {host}.
func variableOf(part string) string {
	return "txn." + notInVariable.ReplaceAllString(strings.ToLower(strings.Trim(part, "{}")), "_")
}

// format returns a template as a log format.
func format(t model.Template) string {
	return templatePart.ReplaceAllStringFunc(withoutRaw(t), func(part string) string {
		return cmp.Or(formats[part], "%[var("+variableOf(part)+")]")
	})
}

// headerSample returns the sample expression for {header.NAME}, whose name may have a reading.
func headerSample(name string) string {
	switch name, reading, _ := strings.Cut(name, ":"); reading {
	case "first":
		return "req.fhdr(" + name + ",1)"
	case "last":
		return "req.hdr(" + name + ")"
	default:
		return "req.fhdr(" + name + ")"
	}
}

// withoutRaw returns a template's text without :raw. HAProxy escapes no value.
func withoutRaw(t model.Template) string { return strings.ReplaceAll(string(t), ":raw}", "}") }

// keepVariables stores the values that only some templates use.
func (e *exporter) keepVariables(blocks []*block) {
	var parts, tested []string
	for _, b := range blocks {
		for _, t := range templatesOf(&b.Rule) {
			parts = append(parts, templatePart.FindAllString(withoutRaw(t), -1)...)
		}
		for _, t := range templatesOf(&model.Rule{When: b.When})[1:] {
			tested = append(tested, string(t))
		}
	}

	slices.Sort(parts)

	for _, part := range slices.Compact(parts) {
		if name, ok := strings.CutPrefix(strings.Trim(part, "{}"), "header."); ok {
			e.line("http-request set-var(%s) %s", variableOf(part), quote(headerSample(name)))
		} else if part == "{request_id}" {
			e.line("http-request set-var(txn.request_id) uuid")
		} else if part == "{query_suffix}" {
			e.line("http-request set-var-fmt(txn.query_suffix) ?%%[query] if { query -m len gt 0 }")
		}
	}

	slices.Sort(tested)
	for _, t := range slices.Compact(tested) {
		e.line("http-request set-var-fmt(%s) %s", valueOf(t), quote(format(model.Template(t))))
	}
}

func (e *exporter) actions(b *block) {
	a := &b.Actions
	when := b.chosen()
	for _, edit := range a.ResponseHeaders {
		if edit.OnSuccess {
			e.edit("http-after-response", edit, when+" { status lt 400 }")
		} else {
			e.edit("http-after-response", edit, when)
		}
	}

	if a.ErrorPages != nil {
		e.lacks(b.At, "error_page", "HAProxy sets error pages for a whole frontend, with http-error")
	}

	switch {
	case a.Pool != "":
		e.forward(b)
	case a.Redirect != nil:
		e.line("http-request redirect location %s code %d if %s", quote(format(a.Redirect.To)), a.Redirect.Status, when)
	case a.Answer != nil && a.Answer.Close:
		e.line("http-request reject if %s", when)
	case a.Answer != nil:
		e.line("http-request return status %d%s if %s", a.Answer.Status, content(a.Answer), when)
	case a.Files != nil:
		e.lacks(b.At, "files", "HAProxy serves no folders; these requests get 503")
		e.line("http-request return status 503 if %s", when)
	default:
		e.line("http-request return status 404 if %s", when)
	}
}

func content(a *model.Answer) string {
	kind := quote(cmp.Or(a.ContentType, mime.TypeByExtension(filepath.Ext(a.File)), "text/plain; charset=utf-8"))
	switch {
	case a.File != "":
		return fmt.Sprintf(" content-type %s file %s", kind, quote(a.File))
	case a.Text != "" && a.Expand:
		return fmt.Sprintf(" content-type %s lf-string %s", kind, quote(format(model.Template(a.Text))))
	case a.Text != "":
		return fmt.Sprintf(" content-type %s string %s", kind, quote(a.Text))
	}

	return ""
}

func (e *exporter) edit(keyword string, edit model.HeaderEdit, when string) {
	if edit.Op == model.Remove {
		e.line("%s del-header %s if %s", keyword, quote(edit.Name), when)
		return
	}
	e.line("%s %s-header %s %s if %s", keyword, edit.Op, quote(edit.Name), quote(format(edit.Value)), when)
}

// replacement returns the text that replaces a match with a prefix and the match's first group.
func replacement(prefix string) string {
	return quote(strings.NewReplacer("%", "%%", `\`, `\\`).Replace(prefix) + `\1`)
}

// escaped returns an expression for a prefix of a raw path, in which any character may be escaped
// and slashes may repeat.
func escaped(prefix string) string {
	var out strings.Builder
	for _, c := range []byte(prefix) {
		fmt.Fprintf(&out, "(?:%s|(?i:%%%02x))", regexp.QuoteMeta(string([]byte{c})), c)
		if c == '/' {
			out.WriteByte('+')
		}
	}

	return out.String()
}

// forward adds the changes to a request for a pool, and to its Location header.
func (e *exporter) forward(b *block) {
	a := &b.Actions
	when := b.chosen()
	for _, edit := range a.RequestHeaders {
		e.edit("http-request", edit, when)
	}

	var moves [][2]string // an expression for a Location, and its replacement
	for _, p := range a.Locations {
		moves = append(moves, [2]string{"^" + regexp.QuoteMeta(p.From) + "(.*)", replacement(p.To)})
	}

	if p := a.ReplacePrefix; p != nil && !p.OneWay {
		moves = append(moves, [2]string{"^(?!//)" + regexp.QuoteMeta(cmp.Or(p.To, "/")) + "(.*)", replacement(p.From)})
		e.lacks(b.At, "replace_prefix", "HAProxy undoes the prefix only in a Location without a host")
	}

	if p := a.ReplacePrefix; p != nil {
		e.line("http-request replace-path %s %s if %s", quote("^"+escaped(p.From)+"(.*)"), replacement(p.To), when)
		e.line("http-request set-path /%%[path] if %s !{ path -m beg / }", when)
		e.line(`http-request deny deny_status 400 if %s { path,url_dec -m reg '/\.\.([/;\x5c]|$)' }`, when)
	}

	for _, move := range moves {
		test := fmt.Sprintf("%s !{ var(txn.moved) -m found } { res.fhdr(location) -m reg %s }", when, quote(move[0]))
		e.line("http-response set-var(txn.moving) int(1) if %s", test)
		e.line("http-response replace-header Location %s %s if %s", quote(move[0]), move[1], test)
		e.line("http-response set-var(txn.moved) var(txn.moving) if %s", when)
	}

	if a.Cache != nil {
		e.lacks(b.At, "cache", "HAProxy's cache follows other rules: add a cache section yourself")
	}
}
