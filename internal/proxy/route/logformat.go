package route

import (
	"fmt"
	"net/textproto"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A LogField is a literal text of a log format, and the variable that follows it.
type LogField struct {
	Text     string
	Variable string   // empty at the end of the format; "response" for a header of the response
	Header   string   // the canonical name of that header
	Value    Template // for a variable that any template may use
}

// ParseLogFormat compiles the Format of an access log.
func ParseLogFormat(format model.Template) (fields []LogField, err error) {
	var f LogField
	for rest := string(format); ; {
		text, after, found := strings.Cut(rest, "{")
		if f.Text += text; !found {
			return append(fields, f), nil
		}
		if rest, found = strings.CutPrefix(after, "{"); found {
			f.Text += "{"
			continue
		}
		if f.Variable, rest, found = strings.Cut(after, "}"); !found {
			return nil, fmt.Errorf("%q: expected } after {; write {{ for a brace", format)
		}
		if err := f.compile(); err != nil {
			return nil, err
		}
		fields, f = append(fields, f), LogField{}
	}
}

func (f *LogField) compile() (err error) {
	if name, ok := strings.CutPrefix(f.Variable, "response."); ok && httpguts.ValidHeaderFieldName(name) {
		f.Variable, f.Header = "response", textproto.CanonicalMIMEHeaderKey(name)
		return nil
	}
	if slices.Contains(model.LogVariables, f.Variable) {
		return nil
	}
	if f.Value, err = ParseTemplate(model.Template("{" + f.Variable + "}")); err != nil {
		if near := syntax.Nearest(f.Variable, slices.Concat(model.Variables, model.LogVariables)); near != "" {
			return fmt.Errorf("unknown variable {%s} (did you mean {%s}?)", f.Variable, near)
		}
	}
	return err
}
