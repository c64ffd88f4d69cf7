package recipe

import (
	"embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/shell"
)

// The scripts are plain shell, so that shellcheck can read them. Each names its variables in a line such as:
//
//	: "${vip?}" "${name?}"
//
//go:embed scripts
var scriptFiles embed.FS

// scriptHeader begins a script that stays on a machine.
const scriptHeader = "#!/bin/sh\n# Written by drover deploy, from site.conf.\n"

// scripts returns the text of the named files, one after the other.
func scripts(names ...string) string {
	var text strings.Builder
	for _, name := range names {
		content, err := scriptFiles.ReadFile("scripts/" + name)
		if err != nil {
			panic(err) // only a mistake in a name gets here
		}

		text.Write(content)
	}

	return text.String()
}

// vars are the variables of a script.
type vars map[string]any

// assign returns the commands that set the variables.
func (v vars) assign() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(v)) {
		fmt.Fprintf(&text, "%s=%s\n", name, quote(v[name]))
	}

	return text.String()
}

// script returns the named scripts, with the variables set.
func (v vars) script(names ...string) string { return v.assign() + scripts(names...) }

// arguments returns the command that sets the arguments of the script that follows it.
func arguments(words ...string) string { return "set -- " + shell.Quote(words...) + "\n" }

func quote(value any) string { return shell.Quote(fmt.Sprint(value)) }

// joinWords returns the items with a blank between each two.
func joinWords[T any](items []T) string { return strings.Trim(fmt.Sprint(items), "[]") }
