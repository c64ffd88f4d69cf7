package recipe

import (
	"embed"
	"fmt"
	"strings"
	"sync"
	"text/template"

	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/text/shell"
)

//go:embed templates
var templateFiles embed.FS

// In a script, each value from site.conf or from a machine goes through q. In a configuration file, recipe.check has
// refused the values that could end their word.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{"q": quote}).ParseFS(templateFiles, "templates/*"))
})

func quote(value any) string { return shell.Quote(fmt.Sprint(value)) }

// A view is what a template sees.
type view struct {
	*recipe
	Self       site.Machine // the machine that gets the text
	This       app          // the app that a script is about
	Transition bool         // the file serves what it did before, and what the change needs first
	WithBackup bool         // drover.conf has its backup block
}

// render returns the text of a template for a machine.
func (r *recipe) render(name string, m site.Machine) string {
	return view{recipe: r, Self: m}.render(name)
}

// renderFor returns the text of a template about one app.
func (r *recipe) renderFor(name string, a app) string { return view{recipe: r, This: a}.render(name) }

func (v view) render(name string) string {
	var text strings.Builder
	if err := templates().ExecuteTemplate(&text, name, v); err != nil {
		panic(err) // only a mistake in a template gets here
	}
	return text.String()
}
