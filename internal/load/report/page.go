package report

import (
	"bytes"
	_ "embed"
	"html/template"
	"strings"
)

//go:embed page.html
var page string

// HTML returns the report as one page that loads nothing else, and has no scripts.
func (r *Report) HTML() ([]byte, error) {
	// Parsed here, so that other commands don't pay for it at their start.
	t, err := template.New("page").Funcs(template.FuncMap{
		"numeric": func(heading string) bool { return strings.HasPrefix(heading, "#") },
		"name":    func(heading string) string { return strings.TrimPrefix(heading, "#") },
	}).Parse(page)
	if err != nil {
		return nil, err
	}

	var out bytes.Buffer
	err = t.Execute(&out, struct {
		*Report
		Plots []plot
	}{r, r.plots()})

	return out.Bytes(), err
}
