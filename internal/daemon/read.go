package daemon

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A block is one part's section of the configuration.
type block struct {
	present  bool
	settings any // nil if the block is absent or has errors
}

// maxStatements is the limit for a drover.conf, which is far smaller than a director's configuration can be.
const maxStatements = 100_000

func statementsOf(file string, o syntax.Options) ([]syntax.Statement, []syntax.Finding, error) {
	o.MaxStatements = maxStatements
	statements, findings, err := syntax.Read(file, o)
	return statements, slices.DeleteFunc(findings, func(f syntax.Finding) bool {
		return f.Severity == syntax.Note
	}), err
}

// names returns the keywords that begin the block of this kind.
func (k Kind) names() []string {
	if k.Alias == "" {
		return []string{k.Name}
	}
	return []string{k.Name, k.Alias}
}

// blockOf parses the statements that belong to this kind of part, and returns the block with its errors and warnings.
func (k Kind) blockOf(statements []syntax.Statement) (block, []syntax.Finding) {
	own := slices.DeleteFunc(slices.Clone(statements), func(s syntax.Statement) bool {
		return !slices.Contains(k.names(), s.Keyword())
	})
	if len(own) == 0 {
		return block{}, nil
	}

	settings, findings := k.read(own)
	if len(keyword.Errors(findings)) > 0 {
		settings = nil
	}

	return block{true, settings}, findings
}

// read returns each part's block, and the errors and warnings in the file.
func read(kinds []Kind, file string, o syntax.Options) (map[string]block, []syntax.Finding, error) {
	statements, findings, err := statementsOf(file, o)
	if err != nil {
		return nil, nil, err
	}

	if len(statements) == 0 && len(keyword.Errors(findings)) == 0 { // as an editor leaves it on a full disk
		findings = append(findings, syntax.Finding{
			At:       syntax.Position{File: file, Line: 1},
			Severity: syntax.Error,
			Reason:   "expected a block; for an agent without a job, write agent { }",
		})
	}

	blocks := map[string]block{}
	var names []string
	for _, k := range kinds {
		b, found := k.blockOf(statements)
		blocks[k.Name] = b
		findings = append(findings, found...)
		names = append(names, k.names()...)
	}

	for _, s := range statements {
		if !slices.Contains(names, s.Keyword()) {
			findings = append(findings, syntax.Finding{
				At:         s.At,
				Severity:   syntax.Error,
				Keyword:    s.Keyword(),
				Reason:     "unknown block",
				Suggestion: syntax.Nearest(s.Keyword(), names),
			})
		}
	}

	return blocks, syntax.Shown(findings), nil
}

// Check returns the parts that a configuration names, with its errors and warnings. It fails only
// if the file can't be read.
func Check(kinds []Kind, file string, o syntax.Options) (parts []string, findings []syntax.Finding, err error) {
	kinds = append([]Kind{ownKind(nil)}, kinds...)
	blocks, findings, err := read(kinds, file, o)
	for _, k := range kinds {
		if blocks[k.Name].present {
			parts = append(parts, k.Name)
		}
	}

	return parts, findings, err
}

// ErrNoBlock is wrapped by the error of Settings if the file lacks the block.
var ErrNoBlock = errors.New("expected a block")

// Settings reads the block of one part, for commands that work without a daemon. Mistakes in other blocks do not count.
// It passes each warning to the functions in warn.
func Settings[C any](k Kind, file string, o syntax.Options, warn ...func(syntax.Finding)) (C, error) {
	var none C
	statements, findings, err := statementsOf(file, o)
	if err != nil {
		return none, err
	}

	b, found := k.blockOf(statements)
	findings = append(findings, found...)
	if wrong := keyword.Errors(findings); len(wrong) > 0 {
		return none, joined(wrong)
	}

	if !b.present {
		return none, fmt.Errorf("%s: %w %s { ... }: drover agent keywords lists what goes in it",
			file, ErrNoBlock, k.Name)
	}

	for _, report := range warn {
		for _, f := range findings {
			report(f)
		}
	}

	return b.settings.(C), nil
}

// joined combines the mistakes found in a configuration file into one error, with a line for each.
func joined(findings []syntax.Finding) error {
	var all []error
	for _, f := range syntax.Shown(findings) {
		all = append(all, errors.New(f.String()))
	}
	return errors.Join(all...)
}

// WriteKeywords writes the keywords of every part with their examples, in Markdown.
func WriteKeywords(w io.Writer, kinds []Kind, examples keyword.Examples) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, `# The keywords of drover.conf

"drover agent" reads this file, by default from /etc/drover/drover.conf. Each block gives the agent one job.
Check your file with "drover agent check". "drover agent keywords" prints this page.

The syntax is that of keepalived.conf. A line has a keyword and its values, and a block stands in braces. A comment begins with # or !.
Put quotes around a value that has blanks. "include FILE" reads another file. A line that begins with @NAME applies only to the machine
of that name.

TIME is seconds, or a number with a unit: 90s, 10min, 12h, 7d, 4w. SIZE is bytes, or a number with K, M, G or T.
[Values](../limits.md#values) has the whole grammar, also of PATTERN, and lists the warnings.
`)

	for _, k := range append([]Kind{ownKind(nil)}, kinds...) {
		fmt.Fprintf(out, "\n## %s\n\nThis block makes the agent %s.\n", k.Name, k.Help)
		if k.Alias != "" {
			fmt.Fprintf(out, "`%s` is another name for the block.\n", k.Alias)
		}

		examples.Write(out, k.Name)
		keyword.WriteEntries(out, k.Name, k.Entries, examples)
	}

	return out.Flush()
}
