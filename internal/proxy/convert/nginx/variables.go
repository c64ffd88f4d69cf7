package nginx

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	variable    = lazy.Compile(`\$(\{\w+\}|\d|\w+)`)
	placeholder = lazy.Compile(`\{\{|\{[^{}]*\}`) // in a template
)

const cleanPath = "{clean_path}"

var variables = map[string]model.Template{
	"remote_addr":               "{client_ip}",
	"binary_remote_addr":        "{client_ip}",
	"remote_port":               "{client_port}",
	"remote_user":               "{user}",
	"proxy_add_x_forwarded_for": "{forwarded_for}",
	"host":                      "{host}",
	"http_host":                 "{http_host}",
	"server_addr":               "{local_ip}",
	"server_port":               "{local_port}",
	"server_protocol":           "{protocol}",
	"request_method":            "{method}",
	"uri":                       cleanPath,
	"document_uri":              cleanPath,
	"args":                      "{query}",
	"query_string":              "{query}",
	"request_id":                "{request_id}",
	"scheme":                    "{scheme}",
	"request_uri":               "{original_uri}",
	"content_type":              "{header.content-type}",
	"content_length":            "{header.content-length}",
	"ssl_server_name":           "{sni}",
	"fastcgi_script_name":       "{script_name}",
	"fastcgi_path_info":         "{path_info}",
	"realpath_root":             "{real_root}",
	"upstream_cache_status":     "{cache_status}",
	"upstream_addr":             "{server}",
	"ssl_early_data":            "",
}

// families maps the prefix of a variable such as $http_accept or $cookie_id to the kind of
// placeholder that replaces it. The rest of the variable's name is a header, a cookie or a parameter.
var families = map[string]string{
	"http_":          "header",
	"sent_http_":     "response",
	"upstream_http_": "upstream",
	"cookie_":        "cookie",
	"arg_":           "query",
}

// derived are the variables that have no placeholder, each with a map that computes its value.
var derived = map[string]model.Map{
	"https":    {Of: "{scheme}", Cases: []model.Case{{Pattern: "https", Value: "on"}}},
	"is_args":  {Of: "{query}", Cases: []model.Case{{Pattern: "?*", Value: "?"}}},
	"and_args": {Of: "{query}", Cases: []model.Case{{Pattern: "?*", Value: "&{query}"}}},
}

// variableName returns the name in $name or ${name}, in lower case because nginx ignores the case.
func variableName(text string) string { return strings.ToLower(strings.Trim(text, "${}")) }

// builtIn returns the template of a variable that has the same meaning everywhere.
func builtIn(name string) (model.Template, bool) {
	if value, ok := variables[name]; ok {
		return value, true
	}

	for prefix, kind := range families {
		if own, ok := strings.CutPrefix(name, prefix); ok && own != "" {
			if strings.HasSuffix(prefix, "http_") {
				own = strings.ReplaceAll(own, "_", "-")
			}
			return model.Template("{" + kind + "." + own + "}"), true
		}
	}

	return "", false
}

// isBuiltIn reports whether the import gives a variable its usual meaning, or nginx acts on its value.
func isBuiltIn(text string) bool {
	name := variableName(text)
	return variables[name] != "" || name == "limit_rate" || strings.HasPrefix(name, "http_")
}

// A scope has the variables at one point in a server block. Its methods replace vars instead of
// changing it, so copies of a scope don't affect each other.
type scope struct {
	*tables
	at      *location
	vars    map[string]model.Template
	carried []string // the variables whose value may be from before a move to another location

	// {1} to {9} stand for the capture groups of the regular expression matched, applied to subject.
	matched pattern
	subject model.Template
}

func (s *scope) define(name string, value model.Template) {
	s.vars = maps.Clone(s.vars)
	s.vars[name] = value
}

// template translates a text with variables, and marks the maps that it uses as needed in the output.
func (s *scope) template(text string) (model.Template, error) {
	if !httpguts.ValidHeaderFieldValue(text) {
		return "", fmt.Errorf("%q has a control character", text)
	}

	t, err := s.expand(text)
	return s.need(t), err
}

// expand translates a text with variables. Unlike template, it marks no map as needed, because the
// text may never reach the output.
func (s *scope) expand(text string) (out model.Template, err error) {
	for {
		at := variable.FindStringIndex(text)
		if at == nil {
			return out + route.QuoteTemplate(text), nil
		}

		written := strings.Trim(text[at[0]:at[1]], "${}")
		out += route.QuoteTemplate(text[:at[0]])
		text = text[at[1]:]

		// The pair $is_args$args has a placeholder of its own.
		next := variable.FindString(text)
		if written == "is_args" && strings.HasPrefix(text, next) && variables[variableName(next)] == "{query}" {
			out += "{query_suffix}"
			text = text[len(next):]
			continue
		}

		value, err := s.value(written)
		out += value
		if err != nil {
			return "", err
		} else if len(out) > 4*maxWord {
			return "", fmt.Errorf("$%s makes the text longer than %d bytes", written, 4*maxWord)
		}
	}
}

// value returns the template for a variable, whose name is spelled as in the file.
func (s *scope) value(written string) (model.Template, error) {
	name := strings.ToLower(written)
	if slices.Contains(s.carried, name) {
		return "", fmt.Errorf("$%s may keep a value from before an internal redirect, and Drover keeps none: first set it outside any if", name)
	}

	if value, ok := s.vars[name]; ok {
		return value, nil
	} else if d := s.blocks[name]; d != nil {
		return s.table(name, d)
	} else if name == "document_root" || name == "request_filename" {
		return s.onDisk(name)
	} else if value, ok := s.fromAnswer(name); ok {
		return value, nil
	} else if m, ok := derived[name]; ok {
		return s.add(name, m, nil), nil
	} else if own, ok := strings.CutPrefix(written, "cookie_"); ok && own != "" {
		return model.Template("{cookie." + own + ":lax}"), nil
	} else if own, ok := strings.CutPrefix(name, "http_"); ok && own != "" && own != "host" {
		return s.header(own), nil
	} else if value, ok := builtIn(name); ok {
		return value, nil
	}

	return "", fmt.Errorf("the proxy has no variable like $%s here", name)
}

// header returns the template for $http_NAME. Of most headers, nginx takes only the first line.
func (s *scope) header(name string) model.Template {
	spelled := strings.ReplaceAll(name, "_", "-")
	if name == "cookie" || name == "x_forwarded_for" {
		return model.Template("{header." + spelled + "}")
	}

	value := model.Template("{header." + spelled + ":first}")
	twin := "{header." + name + ":first}"
	_, unusual := route.RespellVariables(twin)
	if spelled == name || unusual != nil || s.at == nil || !s.at.settings.takesUnderscores() {
		return value
	}

	cases := []model.Case{{Pattern: "?*", Value: value}}
	return s.add("http_"+name, model.Map{Of: value, Cases: cases, Default: model.Template(twin)}, nil)
}

// match defines a variable for each capture group of the regular expression p, applied to subject.
// As in nginx, the numbered groups of an earlier expression are dropped, and its named groups stay.
func (s *scope) match(subject model.Template, p pattern) {
	vars := map[string]model.Template{}
	for name, value := range s.vars {
		if !isGroup(name) {
			vars[name] = s.lasting(value)
		}
	}

	for i := 1; i <= 9 && p.groups != nil; i++ {
		vars[strconv.Itoa(i)] = ""
		if i < len(p.groups) {
			group := model.Template(fmt.Sprintf("{%d}", i))
			vars[strconv.Itoa(i)] = group
			vars[strings.ToLower(p.groups[i])] = group
		}
	}

	s.vars = vars
	s.subject = subject
	s.matched = p
}

// lasting returns t in a form that keeps its value after another regular expression has matched.
// Each capture group in t is replaced by a map that repeats the current match.
func (s *scope) lasting(t model.Template) model.Template {
	return model.Template(placeholder.ReplaceAllStringFunc(string(t), func(text string) string {
		if !isGroup(text[1 : len(text)-1]) {
			return text
		}
		return string(s.add("group", model.Map{Of: s.subject, Cases: s.matched.cases(model.Template(text), "")}, nil))
	}))
}

// literal returns the text that a template begins with, and the rest.
func literal(t model.Template) (text string, rest model.Template) {
	end := len(t)
	all := placeholder.FindAllStringIndex(string(t), -1)
	if i := slices.IndexFunc(all, func(at []int) bool { return t[at[0]:at[1]] != "{{" }); i >= 0 {
		end = all[i][0]
	}
	return strings.ReplaceAll(string(t[:end]), "{{", "{"), t[end:]
}
