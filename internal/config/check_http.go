package config

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/checker"
)

var httpVersions = []checker.Version{
	checker.HTTP10,
	checker.HTTP11,
	checker.HTTP10C,
	checker.HTTP10K,
	checker.HTTP11K,
}

// A urlBuild is a url block that is still being parsed.
type urlBuild struct{ checker.URL }

var httpKeywords = slices.Concat(keyword.Table[Builder]{
	parse.Row("url", "", (*Builder).readURL),
	parse.Row("http_protocol", "", func(b *Builder, s *syntax.Statement) {
		version := checker.Version(strings.ToUpper(b.Text(s)))
		if !slices.Contains(httpVersions, version) {
			b.Errorf(s, "%q: expected 1.0, 1.0C, 1.0K, 1.1 or 1.1K", version)
			return
		}
		b.check.HTTP.Version = version
	}),
	parse.Noted("fast_recovery", "Drover requests all URLs in each round",
		parse.Bool(func(b *Builder) *bool { return &b.check.HTTP.FastRecovery })),
	parse.Row("virtualhost", "", parse.Text(func(b *Builder) *string { return &b.check.settings.virtualHost })),
	parse.Row("enable_sni", "", parse.Bool(func(b *Builder) *bool { return &b.check.HTTP.SNI })),
	parse.Row("sni_name", "", func(b *Builder, s *syntax.Statement) {
		b.check.HTTP.SNIName = b.Text(s)
		b.check.HTTP.SNI = true
	}),
	parse.Row("tls_compliant", "", parse.Bool(func(b *Builder) *bool { return &b.check.HTTP.TLSCompliant })),
}, connectRows)

var urlKeywords = keyword.Table[Builder]{
	parse.Row("path", "", parse.Text(func(b *Builder) *string { return &b.url.Path })),
	parse.Row("digest", "", func(b *Builder, s *syntax.Statement) {
		digest := strings.ToLower(b.Text(s))
		if len(digest) != 32 || strings.Trim(digest, "0123456789abcdef") != "" {
			b.Errorf(s, "%q: expected 32 hexadecimal digits, as genhash prints", digest)
			return
		}

		if b.url.Digest != "" {
			b.Errorf(s, "it is already set: this one is ignored")
			return
		}

		b.url.Digest = digest
	}),
	parse.Row("status_code", "", (*Builder).readStatus),
	parse.Row("virtualhost", "", parse.Text(func(b *Builder) *string { return &b.url.VirtualHost })),
	parse.Row("regex", "as Go's regexp package reads it (RE2): no back references, no lookaround", (*Builder).readRegex),
	parse.Row("regex_no_match", "", func(b *Builder, _ *syntax.Statement) { regex(b).Not = true }),
	parse.Row("regex_min_offset", "", func(b *Builder, s *syntax.Statement) {
		if n, ok := b.Number(s, 0, math.MaxInt32); ok {
			regex(b).MinOffset = n
		}
	}),
	parse.Row("regex_max_offset", "", func(b *Builder, s *syntax.Statement) {
		if n, ok := b.Number(s, 0, math.MaxInt32); ok {
			regex(b).MaxOffset = n
		}
	}),
	parse.Row("regex_options", "caseless, multiline, dotall and ungreedy; the others do nothing",
		(*Builder).readRegexOptions),
	parse.Ignored[Builder]("regex_stack", "the expressions need no stack"),
}

func regex(b *Builder) *checker.Regex {
	if b.url.Regex == nil {
		b.url.Regex = &checker.Regex{}
	}
	return b.url.Regex
}

func (b *Builder) readRegex(s *syntax.Statement) {
	if words := s.Escaped(); len(words) > 1 {
		regex(b).Pattern = words[1]
	}
}

var regexOptions = map[string]string{"caseless": "i", "multiline": "m", "dotall": "s", "ungreedy": "U"}

func (b *Builder) readRegexOptions(s *syntax.Statement) {
	for _, option := range s.Values() {
		if letter, ok := regexOptions[option]; ok {
			regex(b).Flags += letter
		} else {
			b.Note(s, option+" does nothing here")
		}
	}
}

func (b *Builder) readURL(s *syntax.Statement) {
	b.url = &urlBuild{}
	parse.BlockOrEmpty(b, "url", urlKeywords, s)
	u := b.url.URL
	b.url = nil

	if u.Path == "" {
		b.Errorf(s, "no path: the url is ignored")
		return
	}

	if u.Regex != nil {
		if err := u.Regex.Compile(); err != nil {
			b.Errorf(s, "regex: %v", err)
			u.Regex = nil
		}
	}

	b.check.HTTP.URLs = append(b.check.HTTP.URLs, u)
}

// readStatus reads status_code: HTTP status codes, and ranges of them.
func (b *Builder) readStatus(s *syntax.Statement) {
	for _, text := range s.Values() {
		from, to, isRange := strings.Cut(text, "-")
		if !isRange {
			to = from
		}

		low, err1 := strconv.Atoi(from)
		high, err2 := strconv.Atoi(to)
		if err1 != nil || err2 != nil || low < 100 || high > 599 || low > high {
			b.Errorf(s, "%q: expected a status from 100 to 599, or a range", text)
			continue
		}

		b.url.Status = append(b.url.Status, checker.StatusRange{From: low, To: high})
	}
}
