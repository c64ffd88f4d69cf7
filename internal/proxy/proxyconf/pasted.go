package proxyconf

import (
	"net/textproto"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// urlKeywords take the template of a URL, and templateKeywords any template.
var (
	urlKeywords = []string{"rewrite", "reroute", "redirect", "try_files", "error_page", "auth_request", "no_index"}

	templateKeywords = append([]string{
		"header", "add_header", "request_header", "add_request_header", "status", "param", "access_log",
		"hash_on", "vary", "bypass", "no_store", "map", "match", "regex", "network", "default",
	}, urlKeywords...)
)

// templatesIn returns the words of a statement that may be templates.
func templatesIn(s *syntax.Statement) []string {
	words := s.Values()
	switch name := s.Keyword(); {
	case name == "status" && !slices.Contains(words, "template"):
		return nil
	case (name == "match" || name == "regex") && len(words) > 0:
		return words[1:]
	case slices.Contains(templateKeywords, name):
		return words
	}

	return nil
}

// foreignVariable matches a variable of nginx, HAProxy or Apache.
var foreignVariable = lazy.Compile(`\$is_args\$args|\$([1-9]|[a-z]\w*)|%\[[^\]]+\]|%(ci|cp|ID)\b|[/=]\\[1-9]`)

// ownSpellings has our templates for the variables of other programs.
var ownSpellings = map[string]string{
	"$uri":                       "{clean_path}",
	"$document_uri":              "{clean_path}",
	"$request_uri":               "{original_uri}",
	"$args":                      "{query}",
	"$query_string":              "{query}",
	"$is_args$args":              "{query_suffix}",
	"$scheme":                    "{scheme}",
	"$host":                      "{host}",
	"$server_name":               "{host}",
	"$http_host":                 "{http_host}",
	"$server_addr":               "{local_ip}",
	"$server_port":               "{local_port}",
	"$request_method":            "{method}",
	"$request_id":                "{request_id}",
	"$remote_addr":               "{client_ip}",
	"$remote_port":               "{client_port}",
	"$remote_user":               "{user}",
	"$proxy_add_x_forwarded_for": "{forwarded_for}",
	"$document_root":             "{document_root}",
	"$realpath_root":             "{real_root}",
	"$fastcgi_script_name":       "{script_name}",
	"$fastcgi_path_info":         "{path_info}",
	"$upstream_addr":             "{server}",
	"$upstream_cache_status":     "{cache_status}",
	"$request":                   "{request_line}",
	"$status":                    "{status}",
	"$time_local":                "{time_local}",
	"$body_bytes_sent":           "{bytes_out}",
	"%ci":                        "{client_ip}",
	"%cp":                        "{client_port}",
	"%ID":                        "{request_id}",
	"%[src]":                     "{client_ip}",
	"%[dst_port]":                "{local_port}",
	"%[path]":                    "{path}",
	"%[query]":                   "{query}",
	"%[url]":                     "{uri}",
	"%[capture.req.uri]":         "{uri}",
}

// ownFamilies has our variables for those of other programs that end in a name.
var ownFamilies = map[string]string{
	"$http_": "header", "%[hdr(": "header", "%[req.hdr(": "header", "$cookie_": "cookie", "$arg_": "query",
	"$sent_http_": "response", "$upstream_http_": "upstream",
}

// ownSpelling returns our template for a match of foreignVariable, or "".
func ownSpelling(foreign string) string {
	if own := ownSpellings[foreign]; own != "" {
		return own
	}
	if group := strings.TrimLeft(foreign, `$\`); len(group) == 1 && group <= "9" {
		return "{" + group + "}"
	}

	for prefix, kind := range ownFamilies {
		name, ok := strings.CutPrefix(strings.TrimSuffix(foreign, ")]"), prefix)
		if !ok || !httpguts.ValidHeaderFieldName(name) {
			continue
		}
		if kind != "cookie" && kind != "query" {
			name = textproto.CanonicalMIMEHeaderKey(strings.ReplaceAll(name, "_", "-"))
		}

		return "{" + kind + "." + name + "}"
	}

	return ""
}

// warnOfPasted warns of another program's syntax in a line with templates.
func warnOfPasted(l *line) {
	s := l.Statement()
	words := templatesIn(s)
	if s.Keyword() == "php" {
		words = s.Values()
	}

	for _, word := range words {
		warnOfVariables(l, word)
	}

	if words != nil && strings.HasSuffix(strings.TrimRight(s.Text, " \t}"), ";") {
		l.Warn("the ; at the end is part of the value: remove it")
	}
}

func warnOfVariables(l *line, word string) {
	_, reasons := route.RespellVariables(word)
	for _, reason := range reasons {
		l.Warn("%s", reason)
	}

	for _, foreign := range foreignVariable.FindAllString(word, 10) {
		foreign = strings.TrimLeft(foreign, "/=")
		switch own := ownSpelling(foreign); {
		case !strings.Contains(l.Statement().Text, foreign):
			// The sign is written as an escape, so it is meant.
		case own != "":
			l.Warn("%s stays as it is: write %q", foreign, own)
		default:
			// The text is not shown, because it may be part of a password.
			l.Warn(`the text after %s stays as it is: write a variable in braces, such as "{map.NAME}", or "\x%x" for the sign`,
				foreign[:1], foreign[0])
		}
	}
}

// warnOfCase warns of a map's pattern in another program's syntax.
func warnOfCase(l *line, m *model.Map, c model.Case) {
	name, _ := route.RespellVariables(string(m.Of)) // the map's own line has that warning
	_, reasons := route.Doubts(model.Condition{
		On:         model.Value,
		Name:       name,
		Patterns:   []string{c.Pattern},
		Regex:      c.Regex,
		IgnoreCase: c.IgnoreCase,
	})

	for _, reason := range reasons {
		l.Warn("%s", reason)
	}
}

// warnOfLogFormat warns of a format that makes all lines the same.
func warnOfLogFormat(l *line, format string) {
	switch {
	case strings.Contains(strings.ReplaceAll(format, "{{", ""), "{"), foreignVariable.MatchString(format):
	case format == "json" || format == "combined":
		l.Warn(`each line would be the word %s: remove "format" before it`, format)
	default:
		l.Warn(`the format has no variable: write them in braces, such as "{client_ip} {status}"`)
	}
}
