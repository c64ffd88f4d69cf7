package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Written returns a name from the model as the file's original bytes. The model's names are always UTF-8, but scripts
// and FIFOs get the original, as they do from keepalived.
func (c *Config) Written(name string) string { return cmp.Or(c.written[name], name) }

// makeNamesReadable replaces user-defined names, such as a VRRP instance's, that are not UTF-8 or
// have control characters with readable ones, wherever they are defined or used. Different names
// stay different. It returns a map from the new names to the old.
func makeNamesReadable(statements []syntax.Statement) (written map[string]string) {
	taken := map[string]bool{}
	places := map[string][]*string{}
	eachName("", statements, func(name *string) {
		if utf8.ValidString(*name) && !strings.ContainsFunc(*name, steersTerminal) {
			taken[*name] = true
		} else {
			places[*name] = append(places[*name], name)
		}
	})

	written = map[string]string{}
	for _, old := range slices.Sorted(maps.Keys(places)) {
		name := escapeControls(charset.Readable(old))
		if taken[name] {
			name = escapeControls(charset.Escape(old))
		}

		for taken[name] {
			name += "~"
		}

		taken[name] = true
		written[name] = old

		for _, place := range places[old] {
			*place = name
		}
	}

	return written
}

func steersTerminal(c rune) bool { return unicode.IsControl(c) && c != '\t' }

// escapeControls writes each control character but the tab as \xNN.
func escapeControls(name string) string {
	var out strings.Builder
	for _, c := range name {
		if steersTerminal(c) {
			fmt.Fprintf(&out, `\x%02x`, c)
		} else {
			out.WriteRune(c)
		}
	}

	return out.String()
}

func eachName(block string, statements []syntax.Statement, visit func(name *string)) {
	for i := range statements {
		s := &statements[i]
		names := namesIn(block, s)
		for j := range names {
			visit(&names[j])
		}

		inner := s.Keyword()
		if block == "" && inner == "track_file" { // the definition, not a list of names
			inner = "vrrp_track_file"
		}

		eachName(inner, s.Block, visit)
	}
}

// namesIn returns the words of a statement that may be user-defined names, such as an instance's. Paths, passwords,
// interfaces and arguments are never among them.
func namesIn(block string, s *syntax.Statement) []string {
	switch block {
	case "group", "track_script", "track_file", "track_process", "track_bfd", "BFD_CHECK":
		return s.Words
	}

	switch s.Keyword() {
	case "router_id", "vrrp_instance", "vrrp_sync_group", "vrrp_script", "vrrp_track_process", "vrrp_track_file", "track_file",
		"track_group", "bfd_instance", "virtual_server_group", "virtual_server", "group":
		return s.Values()
	case "lvs_sync_daemon":
		return s.Words[min(2, len(s.Words)):]
	}

	if i := slices.Index(s.Words, "track_group"); i > 0 {
		return s.Words[i:min(i+2, len(s.Words))]
	}

	return nil
}

var validName = lazy.Compile(`^[A-Za-z0-9][\w.-]{0,62}$`)

// ValidName reports whether a site, a discover block or an agent's offer may have this name.
func ValidName(name string) bool { return validName.MatchString(name) }
