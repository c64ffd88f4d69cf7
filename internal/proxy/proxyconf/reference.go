package proxyconf

import (
	_ "embed"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
)

// reference is the page around the tables. A line "TABLE NAME" stands for one of them.
//
//go:embed reference.md
var reference string

func tables() map[string][]keyword.Entry {
	return map[string][]keyword.Entry{
		"drover":      fileTable().Entries(),
		"proxy":       settingsTable.Entries(),
		"pool":        poolTable.Entries(),
		"real_server": serverTable.Entries(),
		"site":        siteRows.Entries(),
		"conditions":  conditionRows().Entries(),
		"guards":      guardRows.Entries(),
		"actions":     actionRows.Entries(),
	}
}

// WriteKeywords writes the Markdown page that lists all keywords.
func WriteKeywords(w io.Writer) error {
	var page strings.Builder
	all := tables()
	for line := range strings.Lines(reference) {
		name, isTable := strings.CutPrefix(line, "TABLE ")
		if !isTable {
			page.WriteString(line)
			continue
		}

		page.WriteString("| keyword | meaning |\n|---|---|\n")
		writeRows(&page, "", all[strings.TrimSpace(name)])
	}

	_, err := io.WriteString(w, page.String())
	return err
}

// writeRows writes a row for each keyword. Neighbours that differ only in their names share one.
func writeRows(page *strings.Builder, block string, entries []keyword.Entry) {
	var forms []string
	for i, e := range entries {
		form := strings.TrimSpace(e.Name + " " + e.Values)
		if block != "" {
			form = block + " { " + form + " }"
		}

		forms = append(forms, "`"+strings.ReplaceAll(form, "|", `\|`)+"`")
		if i+1 < len(entries) && entries[i+1].Help == e.Help {
			continue
		}

		fmt.Fprintf(page, "| %s | %s. |\n", strings.Join(forms, ", "), e.Help)
		forms = nil
		writeRows(page, e.Name, e.Inner)
	}
}
