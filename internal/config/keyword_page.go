package config

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// connectTitle is the title of the keywords that all checks with a network connection share.
const connectTitle = "each check that connects"

// repeatConnectRows has the titles of the sections that list a keyword even if connectRows has it.
var repeatConnectRows = []string{connectTitle, "virtual_server", "real_server", "MISC_CHECK", "client_check"}

// pageSections returns all kinds of blocks, in the order of the documentation.
func pageSections(keywords, tables []*Part) []keyword.Section {
	sections := []keyword.Section{
		rootKeywords.Section("top level"),
		globalKeywords.Section("global_defs"),
		virtualKeywords.Section("virtual_server"),
		clientCheckKeywords.Section("client_check"),
		realKeywords.Section("real_server"),
		connectRows.Section(connectTitle),
		httpKeywords.Section("HTTP_GET"),
		urlKeywords.Section("url"),
		smtpKeywords().Section("SMTP_CHECK"),
		dnsKeywords.Section("DNS_CHECK"),
		udpKeywords.Section("UDP_CHECK"),
		miscKeywords.Section("MISC_CHECK"),
		fileKeywords.Section("FILE_CHECK"),
		bfdCheckKeywords.Section("BFD_CHECK"),
		dialogKeywords.Section("checks of databases, mail and other protocols"),
		roleRows.Section("MYSQL_CHECK"),
		trackFileKeywords.Section("track_file"),
		sslKeywords.Section("SSL"),
		droverKeywords(keywords).Section("drover"),
	}
	for _, p := range tables {
		sections = append(sections, p.Sections()...)
	}
	sections = append(sections, vrrpconf.Sections()...)

	return append(sections, bfdKeywords.Section("bfd_instance"))
}

// WriteKeywords writes a Markdown page that says how Drover treats each keyword of each block.
// Keywords that are listed under "each check that connects" are not repeated. The page lists the
// parts twice, each time in the given order: their keywords under drover, and then their tables.
func WriteKeywords(w io.Writer, keywords, tables []*Part, examples keyword.Examples) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, `# The keywords of keepalived.conf

This page says what Drover does with each keyword. "drover config keywords" prints it from the tables by which Drover reads the file.

- **acted on**: the keyword works. If keepalived has the keyword too, it works as keepalived.conf(5) describes, apart from the remark.
- **does nothing**: Drover accepts the keyword, but it has no effect. The remark gives the reason.
- **refused**: Drover reports an error and goes on without the keyword, as the remark says.

An example goes at the top level of the file, unless its first line names another block. Check your file with "drover config check".
`)

	for _, section := range pageSections(keywords, tables) {
		writeKeywordSection(out, section, examples)
	}

	return out.Flush()
}

func writeKeywordSection(w io.Writer, section keyword.Section, examples keyword.Examples) {
	fmt.Fprintf(w, "\n## %s\n", section.Title)
	examples.Write(w, section.Title)
	fmt.Fprint(w, "\n| keyword | status | remark |\n|---|---|---|\n")

	listed := map[string]bool{} // The first row with a keyword is the row that reads it.
	for _, e := range section.Entries {
		if connectRows.Find(e.Name) != nil && !slices.Contains(repeatConnectRows, section.Title) {
			continue
		}

		for _, name := range append([]string{e.Name}, e.Aliases...) {
			if listed[name] {
				continue
			}
			listed[name] = true
			fmt.Fprintf(w, "| %s | %s | %s |\n", name, e.Status, strings.ReplaceAll(e.Help, "|", `\|`))
		}
	}
}
