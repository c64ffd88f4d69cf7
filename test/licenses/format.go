package main

import (
	"fmt"
	"slices"
	"strings"
)

// list returns the text of DEPENDENCIES.txt.
func list(libraries []library) string {
	var b strings.Builder
	b.WriteString("# The libraries in Drover's programs: name, version and licences, separated by tabs.\n")
	b.WriteString("# LICENSES.txt has the texts. \"make generate\" writes both files.\n")

	for _, l := range libraries {
		fmt.Fprintf(&b, "%s\t%s\t%s\n", l.name, l.version, strings.Join(l.licences, ", "))
	}

	return b.String()
}

const introduction = `Drover's own licence, and the licences and notices of the libraries in its programs.
DEPENDENCIES.txt has the libraries' versions. The source of each Go module is at
the address that its name gives, and "go mod download NAME@VERSION" fetches it.
`

// texts returns the text of LICENSES.txt. A text that several libraries share stands once, below all their names.
func texts(own string, libraries []library) string {
	var order []string
	users := map[string][]string{}
	for _, l := range libraries {
		for _, text := range l.texts {
			text = strings.Trim(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
			if users[text] == nil {
				order = append(order, text)
			}
			if !slices.Contains(users[text], l.name) {
				users[text] = append(users[text], l.name)
			}
		}
	}

	var b strings.Builder
	b.WriteString(introduction)
	b.WriteString(section([]string{"Drover"}, strings.Trim(own, "\n")))

	for _, text := range order {
		b.WriteString(section(users[text], text))
	}

	return b.String()
}

func section(names []string, text string) string {
	rule := strings.Repeat("=", 80)
	return fmt.Sprintf("\n%s\n%s\n%[1]s\n\n%[3]s\n", rule, strings.Join(names, "\n"), text)
}
