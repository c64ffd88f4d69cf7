package recipe

import (
	"embed"
	"strings"
	"sync"
	"text/template"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

//go:embed templates
var templateFiles embed.FS

// The templates are configuration files. recipe.check has refused the values that could end their word.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.ParseFS(templateFiles, "templates/*"))
})

// A view is what a template sees.
type view struct {
	*recipe
	Self       site.Machine // the machine that gets the text
	Transition bool         // the file serves what it did before, and what the change needs first
	WithBackup bool         // drover.conf has its backup block
}

// render returns the text of a template for a machine.
func (r *recipe) render(name string, m site.Machine) string {
	return view{recipe: r, Self: m}.render(name)
}

func (v view) render(name string) string {
	var text strings.Builder
	if err := templates().ExecuteTemplate(&text, name, v); err != nil {
		panic(err) // only a mistake in a template gets here
	}
	return text.String()
}
