package compare

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// definition is the reader of the table o.
func (o Object) definition(ctx context.Context, s Session) (catalog, error) {
	rows, err := s.Query(ctx, "SHOW CREATE TABLE "+o.sql())
	if sqlconn.IsMissingTable(err) {
		return nil, nil
	}
	if err != nil || len(rows) == 0 {
		return nil, err
	}

	return catalog{o: normalize(rows[0]["Create Table"])}, nil
}

var (
	// incidental matches what depends on a table's past: the next ID, the character set of the
	// client that wrote an expression, an old storage format, and words that only repeat a default.
	// The groups stay. The first skips names and strings.
	incidental = lazy.Compile("(`[^`]*`)|(?:\\b_(?:utf8\\w*|latin1|ascii|gbk))?('(?:[^'\\\\]|\\\\.)*')|(int)\\(\\d+\\)| CHARACTER SET \\w+( COLLATE )|" +
		` AUTO_INCREMENT=\d+| /\* mariadb-5\.3 \*/| ON (?:DELETE|UPDATE) (?:RESTRICT|NO ACTION)| USING BTREE| PAGE_CHECKSUM=\d`)
	binaryDefault  = lazy.Compile(`^(.* (?:binary|varbinary|enum|set)\(.*\)[^']* DEFAULT )(x?)'((?:[^']|'')*)'(.*)`)
	tableCollation = lazy.Compile(`(?m)^\).*? COLLATE=(\w+)`)
)

// normalize returns the output of SHOW CREATE TABLE in a form that a dump and a load don't change:
// the columns in their order, and then the other lines sorted.
func normalize(create string) string {
	create = incidental.ReplaceAllString(create, "$1$2$3$4")
	create = strings.NewReplacer(`\\`, `\\`, `\t`, "\t", `\b`, "\b", `\Z`, "\x1a", `\'`, `''`).Replace(create) // only some series escape these
	var columns, others []string

	var inherited string
	if found := tableCollation.FindStringSubmatch(create); found != nil {
		inherited = found[1]
	}

	for line := range strings.Lines(create) {
		line = strings.Trim(line, " ,\n")
		if strings.HasPrefix(line, "`") {
			columns = append(columns, normalizeColumn(line, inherited))
		} else {
			others = append(others, line)
		}
	}

	slices.Sort(others)
	return strings.Join(append(columns, others...), "\n")
}

// normalizeColumn drops the table's own collation, and moves to the end what the series print in different places.
func normalizeColumn(line, inherited string) string {
	line = strings.Replace(normalizeBytes(line)+" ", " COLLATE "+inherited+" ", " ", 1)
	for _, flag := range []string{" INVISIBLE ", " WITHOUT SYSTEM VERSIONING "} {
		if before, after, found := strings.Cut(line, flag); found {
			line = before + " " + after + flag[1:]
		}
	}

	return strings.TrimSpace(line)
}

// normalizeBytes rewrites the default of a binary column. MariaDB 11.8 prints it in hexadecimal,
// and 10.11 as text, with question marks for what is no utf8mb3.
func normalizeBytes(line string) string {
	found := binaryDefault.FindStringSubmatch(line)
	if found == nil {
		return line
	}

	value := []byte(strings.NewReplacer(`''`, "'", `\\`, `\`, `\0`, "\x00", `\n`, "\n", `\r`, "\r").Replace(found[3]))
	if found[2] != "" {
		value, _ = hex.DecodeString(found[3]) // the server has encoded it
	}

	printed := strings.Map(func(r rune) rune {
		if r == '?' || r >= unicode.ReplacementChar {
			return -1
		}
		return r
	}, string(value))

	return fmt.Sprintf("%s%q%s", found[1], printed, found[4])
}

// explainDefinition names a line that only one of two definitions has.
func explainDefinition(source, copied string) string {
	onlyIn := func(a, b string) string {
		others := strings.Split(b, "\n")
		for line := range strings.SplitSeq(a, "\n") {
			if !slices.Contains(others, line) {
				line, _, _ = strings.Cut(strings.TrimPrefix(line, ") "), " CONNECTION=") // which has a password
				return fmt.Sprintf("%.120q", line)
			}
		}

		return ""
	}

	missing := onlyIn(source, copied)
	extra := onlyIn(copied, source)
	switch {
	case missing != "" && extra != "":
		return "has " + extra + " instead of " + missing
	case missing != "":
		return "lacks " + missing
	case extra != "":
		return "has an extra " + extra
	}

	return "has its columns in another order"
}
