package nginx

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// usualParams are the lines of nginx's fastcgi_params, and what Drover sends without being told.
var usualParams = map[string]string{
	"QUERY_STRING":      "$query_string",
	"REQUEST_METHOD":    "$request_method",
	"CONTENT_TYPE":      "$content_type",
	"CONTENT_LENGTH":    "$content_length",
	"SCRIPT_NAME":       "$fastcgi_script_name",
	"REQUEST_URI":       "$request_uri",
	"DOCUMENT_URI":      "$document_uri",
	"DOCUMENT_ROOT":     "$document_root",
	"SERVER_PROTOCOL":   "$server_protocol",
	"REQUEST_SCHEME":    "$scheme",
	"HTTPS":             "$https",
	"GATEWAY_INTERFACE": "CGI/1.1",
	"SERVER_SOFTWARE":   "nginx/$nginx_version",
	"REMOTE_ADDR":       "$remote_addr",
	"REMOTE_PORT":       "$remote_port",
	"REMOTE_USER":       "$remote_user",
	"SERVER_ADDR":       "$server_addr",
	"SERVER_PORT":       "$server_port",
	"SERVER_NAME":       "$server_name",
	"REDIRECT_STATUS":   "200",
}

// wholePath is the Split of a location without fastcgi_split_path_info.
const wholePath = "^(.*)()$"

// scriptName returns the settings from which Drover gets the location's $fastcgi_script_name.
func (l *location) scriptName(root string) *model.FastCGI {
	f := &model.FastCGI{
		Root:  root,
		Index: l.settings.use("fastcgi_index").arg(0),
		Split: l.settings.use("fastcgi_split_path_info").arg(0),
	}
	endsInPHP := strings.HasSuffix(l.text, ".php$") || l.kind == "=" && strings.HasSuffix(l.text, ".php")
	if f.Split == "" && !endsInPHP {
		f.Split = wholePath
	}

	return f
}

func (sv *server) fastCGI(address model.Template, s *scope, a *model.Actions) error {
	l := s.at
	target, rest := literal(address)
	if rest != "" {
		return errors.New("expected an address that is fixed or comes from a map")
	}

	var own model.Actions
	root, err := s.localFolder(&own)
	if err != nil || own.Rewrite != "" && l.try != nil {
		return cmp.Or(err, errors.New("with try_files, expected a root without variables"))
	}

	a.FastCGI = l.scriptName(root)
	if a.FastCGI.Split != "" && !isValidSplit(a.FastCGI.Split) {
		return errors.New("expected an expression of RE2 with two groups in fastcgi_split_path_info")
	}

	if own.ReplacePrefix != nil && l.try != nil {
		return errors.New("the proxy can't try a script below an alias")
	}

	if err := s.params(a.FastCGI); err != nil {
		return err
	}

	a.Pool, err = s.pool(sv.poolKey(&l.settings, "fastcgi", target, false))
	return err
}

// isValidSplit reports whether an expression needs no translation, and has two capture groups.
func isValidSplit(expression string) bool {
	p, err := readPattern(expression, false)
	return err == nil && p.text == expression && len(p.groups) == 3 // The whole match counts as a group.
}

// params translates the fastcgi_param lines. Of several with one name, PHP takes the last.
func (s *scope) params(f *model.FastCGI) error {
	root, _ := s.root() // localFolder has read it
	defaults := map[string]model.Template{
		"SCRIPT_FILENAME": model.Template(f.Root) + "{script_name}",
		"PATH_INFO":       "{path_info}",
	}

	for _, d := range s.at.settings.lists["fastcgi_param"] {
		p := model.Param{Name: d.arg(0), NotEmpty: d.arg(2) != ""}
		f.Params = slices.DeleteFunc(f.Params, func(have model.Param) bool { return have.Name == p.Name })
		d.Translate()

		hasUsualValue := usualParams[p.Name] == d.arg(1) && d.arg(1) != ""
		rootDiffers := p.Name == "DOCUMENT_ROOT" && path.Clean(string(root)) != f.Root
		if hasUsualValue && !rootDiffers {
			continue
		}

		value, err := s.expand(d.arg(1))
		p.Value = s.need(value)
		sendsEmptyPathInfo := p.Name == "PATH_INFO" && !p.NotEmpty
		switch {
		case !httpguts.ValidHeaderFieldName(p.Name):
			d.Refuse("%q: expected the name of a parameter", p.Name)
		case err != nil && p.Name == "SCRIPT_FILENAME":
			return err
		case err != nil:
			d.Refuse("%v; the parameter is left out", err)
			f.Params = append(f.Params, model.Param{Name: p.Name, NotEmpty: true})
		case p.Value != defaults[p.Name] || p.Value == "" || sendsEmptyPathInfo:
			f.Params = append(f.Params, p)
		}
	}

	return nil
}
