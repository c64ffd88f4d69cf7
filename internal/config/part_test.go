package config_test

import (
	"bytes"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/must"
)

// A toy is the settings of a part that the program does not have, and its builder.
type toy struct {
	*config.Builder
	size   int
	path   string
	server config.Server
	checks []checker.Check
	pool   string
}

func toyServer(b *toy) (*config.Builder, *config.Server) { return b.Builder, &b.server }

var toyKeywords = slices.Concat(keyword.Table[toy]{
	parse.Once("size", "1 to 9", parse.Int(1, 9, func(b *toy) *int { return &b.size })),
	parse.Row("path", "", parse.Path(func(b *toy) *string { return &b.path })),
}, config.CheckRows(toyServer), config.SettingRows(toyServer))

func (b *toy) Read(s *syntax.Statement) {
	parse.MergedBlock(b, "toy", toyKeywords, s)
	config.Set(b.Config, b)
}

func (b *toy) Finish(stage config.Stage) {
	for _, d := range b.server.Drafts() {
		check, ok := b.FinishCheck(d, config.NewServer(7*time.Second), netip.MustParseAddrPort("192.0.2.100:80"))
		if ok && !d.HasVia && stage == config.AfterServers {
			b.checks = append(b.checks, check)
			b.pool = b.DirectService(check.Addr)
		}
	}
}

var toyPart = &config.Part{
	Keyword: "toy",
	Help:    "for tests",
	Sections: func() []keyword.Section {
		return []keyword.Section{
			toyKeywords.Section("toy"),
		}
	},
	ShowErrors: true,
	Begin:      func(b *config.Builder) config.PartBuilder { return &toy{Builder: b} },
	Write: func(p *config.Writer, c *config.Config) {
		if b := config.Get[*toy](c); b != nil {
			p.Block("toy", b.path, func() {
				p.Value("size", b.size)
				p.Value("pool", b.pool)
				p.Check(&b.checks[0])
			})
		}
	},
}

// TestNewPart: a part needs nothing but its own code and a place in the list.
func TestNewPart(t *testing.T) {
	t.Parallel()

	all := append(parts.All(), toyPart)
	text := discoverFile("DR", "", webBlock+"real_server { TCP_CHECK { } }") +
		"drover { toy { size 2 } }\ndrover { toy {\nsize 3\nsise 4\npath p\npath /p\nretry 4\nTCP_CHECK { }\n} }"

	c, reasons := configtest.Load(t, text, all...)
	want := []string{"size: it is given twice, so line 16 is ignored: remove one of them", "sise: unknown keyword in toy", "path: expected one absolute path"}
	if diff := cmp.Diff(want, reasons); diff != "" || len(c.LeftOut) != 1 {
		t.Errorf("left out %v; findings (-want +got):\n%s", c.LeftOut, diff)
	}

	configtest.Shows(t, c, "toy /p size 3 pool [192.0.2.100]:tcp:80 TCP_CHECK connect to 192.0.2.100:80 connect timeout 5 s delay loop 7 s warmup 7 s retry 4")
	if copied := *c; config.Get[*toy](config.Set[*toy](&copied, nil)) != nil || config.Get[*toy](c) == nil {
		t.Error("Set must change the copy, and only that")
	}

	var page strings.Builder
	err := config.WriteKeywords(&page, all, all, nil)
	if err != nil || !strings.Contains(page.String(), "| toy | acted on | for tests |") || !strings.Contains(page.String(), "| size | acted on | 1 to 9 |") {
		t.Errorf("the page of keywords lacks the part: %v", err)
	}
	if _, findings, err := config.ReadProxy(c.File, syntax.Options{}, all); len(findings) > 0 || err != nil {
		t.Errorf("the proxy must skip the part: %v, %v", findings, err)
	}
}

// TestKeywordPage: the documentation has the table as it is.
func TestKeywordPage(t *testing.T) {
	t.Parallel()

	var want bytes.Buffer
	must.NoError(t, parts.WriteKeywords(&want))
	got, err := os.ReadFile("../../docs/reference/keywords.md")
	must.NoError(t, err)
	if diff := cmp.Diff(want.String(), string(got)); diff != "" {
		t.Errorf("docs/reference/keywords.md: run: go run ./cmd/drover config keywords > docs/reference/keywords.md (-want +got):\n%s", diff)
	}
}
