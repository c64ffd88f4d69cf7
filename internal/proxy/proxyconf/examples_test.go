package proxyconf

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/test/manual"
	"github.com/drover-lvs/drover/test/must"
)

const (
	docs          = "../../../docs/"
	referencePage = "reference/proxy-keywords.md"
	patternsPage  = "guide/proxy-patterns.md"
)

// commonKeywords are those that a user of nginx or HAProxy looks for first.
var commonKeywords = []string{
	"access_log", "auth_request", "basic_auth", "compress", "error_page", "fallback", "files", "header", "limit", "map",
	"max_body", "redirect", "remove_header", "replace_prefix", "request_header", "rewrite", "status", "timeout",
	"trusted_proxies",
}

// TestManualExamplesLoad requires whole files, so that a reader can copy any example and check it.
func TestManualExamplesLoad(t *testing.T) {
	pages := []string{referencePage}
	for _, name := range []string{"proxy.md", "proxy-patterns.md", "proxy-import.md", "https.md"} {
		pages = append(pages, "guide/"+name, "guide/zh/"+name)
	}

	for _, page := range pages {
		for _, b := range examples(t, page) {
			t.Run(fmt.Sprintf("%s:%d", page, b.Line), func(t *testing.T) {
				findings, err := loadExample(t, b.Text())
				complains := func(f syntax.Finding) bool { return f.Severity != syntax.Note }
				if err != nil || slices.ContainsFunc(findings, complains) {
					t.Error(findings, err)
				}
			})
		}
	}
}

func TestCommonKeywordsHaveExamples(t *testing.T) {
	lines := exampleLines(t, patternsPage)
	for _, name := range commonKeywords {
		uses := func(words []string) bool { return words[0] == name }
		if !slices.ContainsFunc(lines, uses) {
			t.Errorf("%s has no example of %s", patternsPage, name)
		}
	}
}

func TestBlocksHaveExamples(t *testing.T) {
	lines := exampleLines(t, referencePage)
	for _, entries := range tables() {
		for _, e := range entries {
			isCheck := e.Name == strings.ToUpper(e.Name) // the director's reference has these
			if isCheck || !strings.Contains(e.Values, "{ ... }") {
				continue
			}

			opens := func(words []string) bool { return words[0] == e.Name && words[len(words)-1] == "{" }
			if !slices.ContainsFunc(lines, opens) {
				t.Errorf("%s has no example of the block %s: add one to reference.md", referencePage, e.Name)
			}
		}
	}
}

// examples returns the blocks of a page that hold Drover's configuration.
func examples(t *testing.T, page string) []manual.Block {
	t.Helper()

	return slices.DeleteFunc(manual.Blocks(t, docs+page), func(b manual.Block) bool {
		opensBlock := len(b.Lines) > 0 && strings.HasSuffix(b.Lines[0], "{")
		return !opensBlock || b.Marks["file"] == "nginx.conf"
	})
}

// exampleLines returns the words of each line of a page's examples.
func exampleLines(t *testing.T, page string) (lines [][]string) {
	t.Helper()

	for _, b := range examples(t, page) {
		if b.Marks["file"] == "app.conf" { // it only plays the application
			continue
		}

		for _, line := range b.Lines {
			if words := strings.Fields(line); len(words) > 0 {
				lines = append(lines, words)
			}
		}
	}

	return lines
}

// loadExample reads an example as the proxy does, or a virtual server as the director does.
func loadExample(t *testing.T, text string) (findings []syntax.Finding, err error) {
	t.Helper()

	file := filepath.Join(t.TempDir(), "example.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	if strings.HasPrefix(text, "virtual_server ") {
		_, findings, err = parts.Load(file, config.Options{CheckProxy: Check})
	} else {
		_, findings, err = Load(file, syntax.Options{})
	}

	return findings, err
}
