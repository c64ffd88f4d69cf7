package nginx

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	variable = lazy.Compile(`\$(\{\w+\}|\d|\w+)`)
	timePart = lazy.Compile(`^(\d{1,9})(ms|[smhdwMy]|$) *`)
	sizeText = lazy.Compile(`^(\d{1,9})([kmg]?)$`)
)

var variables = map[string]string{
	"remote_addr": "{client_ip}", "remote_port": "{client_port}", "proxy_add_x_forwarded_for": "{forwarded_for}",
	"host": "{host}", "http_host": "{http_host}", "server_addr": "{local_ip}", "server_port": "{local_port}",
	"request_method": "{method}", "uri": "{path}", "args": "{query}", "query_string": "{query}",
	"request_id": "{request_id}", "scheme": "{scheme}", "request_uri": "{uri}",
}

// variableName returns the name in $name or ${name}. Its case does not count.
func variableName(text string) string { return strings.ToLower(strings.Trim(text, "${}")) }

// isBuiltIn reports whether the import gives a variable its usual meaning, or nginx acts on its value.
func isBuiltIn(text string) bool {
	name := variableName(text)
	return variables[name] != "" || name == "limit_rate" || strings.HasPrefix(name, "http_")
}

// template translates a text with variables. The map has the templates of further variables.
func template(text string, more map[string]string) (model.Template, error) {
	var out model.Template
	if !httpguts.ValidHeaderFieldValue(text) {
		return "", fmt.Errorf("%q has a control character", text)
	}
	for {
		at := variable.FindStringIndex(text)
		if at == nil {
			return out + route.QuoteTemplate(text), nil
		}
		name := variableName(text[at[0]:at[1]])
		out, text = out+route.QuoteTemplate(text[:at[0]]), text[at[1]:]
		value, ok := more[name]
		switch header, isHeader := strings.CutPrefix(name, "http_"); {
		case ok:
		case name == "is_args" && strings.HasPrefix(text, "$args"):
			value, text = "{query_suffix}", text[len("$args"):]
		case variables[name] != "":
			value = variables[name]
		case isHeader && header != "":
			value = "{header." + strings.ReplaceAll(header, "_", "-") + "}"
		default:
			return "", fmt.Errorf("the proxy has no variable like $%s", name)
		}
		out += model.Template(value)
	}
}

var timeUnits = map[string]time.Duration{
	"ms": time.Millisecond, "": time.Second, "s": time.Second, "m": time.Minute, "h": time.Hour,
	"d": 24 * time.Hour, "w": 7 * 24 * time.Hour, "M": 30 * 24 * time.Hour, "y": 365 * 24 * time.Hour,
}

func duration(text string) (total time.Duration, err error) {
	for rest := text; ; {
		m := timePart.FindStringSubmatch(rest)
		if m == nil {
			return 0, fmt.Errorf("%q: expected a time such as 30s", text)
		}
		n, _ := strconv.Atoi(m[1])
		if float64(total)+float64(n)*float64(timeUnits[m[2]]) > float64(100*timeUnits["y"]) {
			return 0, errors.New("expected at most 100 years")
		}
		total += time.Duration(n) * timeUnits[m[2]]
		if rest = rest[len(m[0]):]; rest == "" {
			return total, nil
		}
	}
}

// time returns the time that a directive sets, or 0 if d is nil.
func (d *directive) time() time.Duration {
	if d == nil {
		return 0
	}
	t, err := duration(d.arg(0))
	if err != nil {
		d.Refuse("%v", err)
	}
	return t
}

func size(text string) (int64, error) {
	m := sizeText.FindStringSubmatch(strings.ToLower(text))
	if m == nil {
		return 0, fmt.Errorf("%q: expected a size such as 10m", text)
	}
	n, _ := strconv.ParseInt(m[1], 10, 64)
	if m[2] != "" {
		n <<= 10 * (1 + strings.Index("kmg", m[2]))
	}
	return n, nil
}

func number(text string, low, high int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%q: expected a number from %d to %d", text, low, high)
	}
	return n, nil
}
