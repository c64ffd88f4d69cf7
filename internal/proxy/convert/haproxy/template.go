package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

const ownID = "the ID is Drover's, 32 hex digits"

var (
	formatPart  = lazy.Compile(`%(%|\[(?:[^\]'"]|'[^']*'|"[^"]*")*\]|\{[^}]*\}(?:\[[^\]]*\]|\w*)|\w*)`)
	headerFetch = lazy.Compile(`^(req\.|res\.)?f?hdr\(([\w-]+)\)$`)
	regsub      = lazy.Compile(`^(.+),regsub\(('[^']*'|"[^"]*"|[^,()'"]*),('[^']*'|"[^"]*"|[^,()'"]*)(,i|,)?\)$`)
	portless    = lazy.Compile(`^(req\.)?f?hdr\((?i:host)\)(,lower)?,(host_only|field\(1,:\)|word\(1,:\))(,lower)?$`)
	// aliases has the sample expression of each short variable of a log format.
	aliases = map[string]string{
		"ci":  "src",
		"cp":  "src_port",
		"fi":  "dst",
		"fp":  "dst_port",
		"HM":  "method",
		"HU":  "url",
		"HP":  "path",
		"HPO": "path",
		"ID":  "unique-id",
		"s":   "srv_name",
	}
	variables = map[string]model.Template{
		"src":                    "{client_ip}",
		"src_port":               "{client_port}",
		"dst":                    "{local_ip}",
		"dst_port":               "{local_port}",
		"method":                 "{method}",
		"capture.req.method":     "{method}",
		"capture.req.uri":        "{uri}",
		"ssl_fc,iif(https,http)": "{scheme}",
		"ssl_fc_sni":             "{sni}",
		"uuid()":                 "{request_id}",
		"uuid":                   "{request_id}",
		"unique-id":              "{request_id}",
	}
)

// template translates a log format.
func (s scope) template(text string) (model.Template, error) {
	if !httpguts.ValidHeaderFieldValue(text) {
		return "", fmt.Errorf("%q has a control character", text)
	}
	return expandFormat(text, s.variable)
}

// expandFormat translates a log format with a function for its variables, which gets them without the percent sign.
func expandFormat(text string, variable func(string) (model.Template, error)) (out model.Template, _ error) {
	for {
		at := formatPart.FindStringIndex(text)
		if at == nil {
			return out + route.QuoteTemplate(text), nil
		}

		value := model.Template("%")
		err := error(nil)
		if name := text[at[0]+1 : at[1]]; name != "%" {
			if value, err = variable(name); err != nil {
				return "", err
			}
		}

		out = out + route.QuoteTemplate(text[:at[0]]) + value
		text = text[at[1]:]
	}
}

func (s scope) variable(name string) (model.Template, error) {
	if expression, ok := strings.CutPrefix(name, "["); ok {
		return s.sample(strings.TrimSuffix(expression, "]"))
	} else if aliases[name] != "" {
		return s.sample(aliases[name])
	}
	return "", fmt.Errorf("the proxy has no variable like %%%s", name)
}

// sample translates a sample expression. Drover's variables have what the client sent, so what an
// earlier rule has changed is replaced with that rule's value.
func (s scope) sample(text string) (model.Template, error) {
	name, argument, _ := strings.Cut(strings.TrimSuffix(text, ")"), "(")
	header := headerFetch.FindStringSubmatch(text)
	sub := regsub.FindStringSubmatch(text)
	switch {
	case variables[text] != "":
		return variables[text], nil
	case sub != nil:
		of, err := s.sample(sub[1])
		if err != nil {
			return "", err
		}
		return s.substitute(of, sub[2], sub[3], sub[4] == ",i")
	case text == "ssl_fc":
		return s.newMap("{scheme}", "0", model.Case{Pattern: "https", Value: "1"}), nil
	case name == "str" && !strings.ContainsAny(argument, `(),'"\`):
		return route.QuoteTemplate(argument), nil
	case name == "var" && s.variables[argument] != "":
		return s.variables[argument], nil
	case header != nil && s.response && header[1] != "req.":
		return s.responseHeader(header[2])
	case text == "srv_name" && s.fromServer:
		return s.serverName()
	case s.response:
	case header != nil && header[1] != "res.":
		value, err := s.before.header(header[2])
		if value == model.Template("{header."+header[2]+"}") && !strings.HasSuffix(name, "fhdr") {
			value = model.Template("{header." + header[2] + ":last}")
		}
		return value, err
	case portless.MatchString(text) && !s.before.edits("Host"):
		return "{host}", nil
	case text == "path":
		return s.currentPath(), nil
	case text == "pathq" || text == "url":
		return s.currentURI(), nil
	case text == "query" && s.before.query == nil:
		return "{query}", nil
	}

	return "", fmt.Errorf("the proxy has no variable like %%[%s]", text)
}

func headerVariable(name string) model.Template {
	if strings.EqualFold(name, "Host") {
		return "{http_host}"
	}
	return model.Template("{header." + name + "}")
}

// header returns the value of a request header.
func (t *trail) header(name string) (model.Template, error) {
	for _, e := range slices.Backward(t.Actions.RequestHeaders) {
		if !strings.EqualFold(e.Name, name) {
			continue
		} else if e.Op == model.Add {
			return "", errors.New("the proxy has no variable for a header that an earlier rule adds to")
		}
		return e.Value, nil
	}

	return headerVariable(name), nil
}

// newMap returns the variable of a map of the site. The map's name shows whether a rewrite would change its value.
func (f *frontend) newMap(of, otherwise model.Template, cases ...model.Case) model.Template {
	m := model.Map{Of: of, Cases: cases, Default: otherwise}
	key := fmt.Sprintf("%#v", m)
	if f.mapNames[key] == "" {
		kind := "text"
		if ofPath.MatchString(key) {
			kind = "path"
		}

		m.Name = fmt.Sprint(kind, len(f.site.Maps)+1)
		f.site.Maps = append(f.site.Maps, m)
		f.mapNames[key] = model.Template("{map." + m.Name + "}")
	}

	return f.mapNames[key]
}

// ofPath matches the variables that a rewrite changes.
var ofPath = lazy.Compile(`\{(path|uri|query|map\.path)`)

var backReference = lazy.Compile(`\\.`)

// replace returns a template for a text, or for the replacement if an expression matches in the text.
func (s scope) replace(of model.Template, expression, format string) (model.Template, error) {
	re, err := route.CompileRegex(expression, false)
	if err != nil {
		return "", err
	}

	value, err := s.template(format)
	value = model.Template(backReference.ReplaceAllStringFunc(string(value), func(reference string) string {
		group, bad := number(reference[1:], 1, 9)
		err = cmp.Or(err, bad)
		if group > re.NumSubexp() {
			return ""
		}
		return "{" + reference[1:] + "}"
	}))

	cases := []model.Case{{Pattern: expression, Regex: true, Value: value}}
	if re.MatchString("") && !ofPath.MatchString(string(of)) { // an absent header stays absent
		cases = slices.Insert(cases, 0, model.Case{Pattern: "^$", Regex: true})
	}

	return s.newMap(of, of, cases...), err
}

// substitute translates the converter regsub, for the first match.
func (s scope) substitute(of model.Template, expression, text string, ignoreCase bool) (model.Template, error) {
	expression = strings.Trim(expression, `'"`)
	text = strings.Trim(text, `'"`)

	re, err := route.CompileRegex(expression, false)
	if err != nil || re.NumSubexp() > 7 {
		return "", cmp.Or(err, errors.New("expected at most 7 groups"))
	}

	value := backReference.ReplaceAllStringFunc(string(route.QuoteTemplate(text)), func(reference string) string {
		group, bad := number(reference[1:], 1, re.NumSubexp())
		err = cmp.Or(err, bad)
		return fmt.Sprintf("{%d}", group+1)
	})

	return s.newMap(of, of, model.Case{
		Pattern:    "^(.*?)(?:" + expression + ")(.*)$",
		Regex:      true,
		IgnoreCase: ignoreCase,
		Value:      model.Template(fmt.Sprintf("{1}%s{%d}", value, re.NumSubexp()+2)),
	}), err
}
