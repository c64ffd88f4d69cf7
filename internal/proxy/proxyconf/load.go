// Package proxyconf reads and writes the proxy's configuration: the blocks proxy, pool and site inside drover { }, in
// the language of keepalived.conf. docs/reference/proxy-keywords.md lists the keywords.
package proxyconf

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// ErrInvalid matches the error of a file that can be read, but has mistakes.
var ErrInvalid = errors.New("the configuration has errors")

// An invalidError lists the first mistakes of a file, one in each line.
type invalidError struct{ error }

func (invalidError) Is(target error) bool { return target == ErrInvalid }

// Load reads the proxy's blocks in a file, which may also configure a director. It opens no file that the blocks name.
// It returns all errors and warnings. If there is an error among them, it returns no Config, and an error that matches
// ErrInvalid.
func Load(file string, o syntax.Options) (*model.Config, []syntax.Finding, error) {
	part, findings, err := config.ReadProxy(file, o, parts.All())
	if err != nil {
		return nil, nil, err
	}

	findings = slices.DeleteFunc(findings, func(f syntax.Finding) bool { return f.Severity == syntax.Note })
	for i := range findings { // the director tolerates a missing include or quotation mark, but it may hide a guard
		if f := &findings[i]; !f.Advice || f.Misread {
			f.Severity = syntax.Error
			f.Advice = false
			f.Missing = false
			f.Reason = withoutOutcome(f.Reason)
		}
	}

	c, more := build(part.Blocks)
	c.Access = part.Access
	findings = sorted(append(more, findings...))
	if len(c.Sites) == 0 && !hasErrors(findings) {
		findings = append(findings, errorAt(syntax.Position{File: file, Line: 1}, "", "expected a site block inside drover { }"))
	}
	if hasErrors(findings) {
		return nil, findings, summarize(findings)
	}

	return c, findings, nil
}

// Parse is Load for a text. name stands for its file in positions.
func Parse(name, text string) (*model.Config, []syntax.Finding, error) {
	c, findings, err := Load(os.DevNull, syntax.Options{Watch: &fixedText{text: text}})
	rename := func(at *syntax.Position) {
		if at.File == os.DevNull {
			at.File = name
		}
	}

	for i := range findings {
		rename(&findings[i].At)
	}
	if errors.Is(err, ErrInvalid) {
		err = summarize(findings)
	}
	if c != nil {
		eachPosition(c, rename)
	}

	return c, findings, err
}

// A fixedText is a syntax.Watcher that supplies the text of the first file.
type fixedText struct {
	syntax.Unwatched
	text string
	used bool
}

func (f *fixedText) Text(_, text string) string {
	if f.used {
		return text
	}
	f.used = true
	return f.text
}

func eachPosition(c *model.Config, visit func(*syntax.Position)) {
	for i := range c.Sites {
		visit(&c.Sites[i].At)
		for j := range c.Sites[i].Rules {
			visit(&c.Sites[i].Rules[j].At)
		}
	}

	for i := range c.Pools {
		p := &c.Pools[i]
		visit(&p.At)

		for j := range p.Servers {
			visit(&p.Servers[j].At)
		}

		if p.Sorry != nil {
			visit(&p.Sorry.At)
		}
	}
}

// Check returns the errors and warnings of the proxy's blocks. It fits config.Options.CheckProxy.
func Check(blocks []syntax.Statement) []syntax.Finding {
	_, findings := build(blocks)
	return findings
}

// A file is a configuration that is being read.
type file struct {
	*model.Config
	pools    map[string]syntax.Position // also of blocks with errors
	poolUses []poolUse
	findings []syntax.Finding
}

func build(blocks []syntax.Statement) (*model.Config, []syntax.Finding) {
	f := &file{Config: NewConfig(), pools: map[string]syntax.Position{}}
	findings := fileTable().Read(f, withEscapes(blocks))
	f.checkPoolUses()

	findings = append(findings, f.findings...)
	if !hasErrors(findings) {
		f.findings = nil
		f.checkWhole()
		findings = append(findings, f.findings...)
	}

	return f.Config, sorted(findings)
}

func fileTable() keyword.Table[file] {
	return keyword.Table[file]{
		{Name: "proxy", Values: "{ ... }", Help: "Settings of the process", Repeats: true, Read: readSettings},
		{Name: "pool", Values: "NAME { ... }", Help: "Servers that answer the same requests", Repeats: true, Read: readPool},
		{
			Name:    "site",
			Values:  "NAME... { ... }",
			Repeats: true,
			Read:    readSite,
			Help:    "Host names, and the rules for their requests. An exact name wins, then the longest `*.example.com`, then the first other pattern, then `*`",
		},
	}
}

func (f *file) errorf(at syntax.Position, word, format string, args ...any) {
	f.findings = append(f.findings, errorAt(at, word, fmt.Sprintf(format, args...)))
}

func (f *file) warnf(at syntax.Position, word, format string, args ...any) {
	f.findings = append(f.findings, syntax.Finding{
		At:       at,
		Severity: syntax.Warning,
		Advice:   true,
		Keyword:  word,
		Reason:   fmt.Sprintf(format, args...),
	})
}

func errorAt(at syntax.Position, word, reason string) syntax.Finding {
	return syntax.Finding{At: at, Severity: syntax.Error, Keyword: word, Reason: reason}
}

func isError(f syntax.Finding) bool { return f.Severity == syntax.Error }

func hasErrors(findings []syntax.Finding) bool { return slices.ContainsFunc(findings, isError) }

// sorted orders findings by position, and drops repetitions: each server reads its pool's settings again.
func sorted(findings []syntax.Finding) []syntax.Finding {
	slices.SortStableFunc(findings, func(a, b syntax.Finding) int {
		return cmp.Or(cmp.Compare(a.At.File, b.At.File), cmp.Compare(a.At.Line, b.At.Line))
	})
	return slices.Compact(findings)
}

func summarize(findings []syntax.Finding) error {
	const shown = 5
	var lines []error
	for _, f := range syntax.Shown(findings) {
		if isError(f) {
			lines = append(lines, errors.New(f.String()))
		}
	}

	if len(lines) > shown {
		lines = append(lines[:shown], errors.New(`"drover proxy check" shows the other errors`))
	}

	return invalidError{errors.Join(lines...)}
}
