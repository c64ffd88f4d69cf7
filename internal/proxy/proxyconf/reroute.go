package proxyconf

import (
	"errors"
	"fmt"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// rerouteRows change a request's path.
var rerouteRows = keyword.Table[block]{
	{Name: "reroute", Values: "TARGET", Help: "Looks the site's blocks up again: see [reroutes](#reroutes)", Read: func(b *block, l *line) (err error) {
		if b.Actions.Reroute, err = target(l.Statement().Values()); err != nil {
			return err
		}
		return b.claimAnswer(l)
	}},
	{
		Name:   "rewrite",
		Values: "TEMPLATE [for_server]",
		Read:   readRewrite,
		Help: "Replaces the path and query that this block's pool or files get. End it with `{query_suffix}` to keep the query. " +
			"With `for_server`, only an HTTP server gets them, and variables such as `{path}` keep their values",
	},
	{
		Name:   "try_files",
		Values: "TEMPLATE... [in FOLDER] [else STATUS|TARGET]",
		Read:   readTryFiles,
		Help: "Gives the request the first of these paths that exists, by default in the folder of `files`. One that ends in a slash must be a folder. " +
			"If none exists, the request is rerouted, or gets the status. Default: 404",
	},
	keyword.Of("accel_redirect", "[on|off]", "Lets a server steer the proxy with [X-Accel headers](#x-accel-headers), as it would steer nginx. Default: off", optionalSwitch,
		func(b *block) **bool { return &b.Actions.AccelRedirect }),
	{Name: "accel_ignore", Values: "HEADER...", Help: "X-Accel headers that `accel_redirect` only removes", Read: readAccelIgnore},
}

func readRewrite(b *block, l *line) (err error) {
	words, forServer := cutLastWord(l.Statement().Values(), "for_server")
	if !forServer || len(words) != 1 {
		if _, err := l.Text(); err != nil {
			return err
		}
	}

	b.Actions.RewriteForServer = forServer
	b.Actions.Rewrite, err = pathTemplate(l.Statement().Values()[0])
	return err
}

func readAccelIgnore(b *block, l *line) error {
	usage := "some of " + strings.Join(model.AccelHeaders, ", ")
	words, err := values(l, 1, many, usage)
	for _, word := range words {
		name := textproto.CanonicalMIMEHeaderKey(word)
		if !slices.Contains(model.AccelHeaders, name) {
			return fmt.Errorf("%q: expected %s", word, usage)
		}
		b.Actions.AccelIgnore = append(b.Actions.AccelIgnore, name)
	}

	return err
}

func optionalSwitch(l *line) (*bool, error) {
	on, err := l.Switch()
	return &on, err
}

// pathTemplate parses a template that makes a path.
func pathTemplate(word string) (model.Template, error) {
	if !strings.HasPrefix(word, "/") && !strings.HasPrefix(word, "{") {
		return "", fmt.Errorf(`%q: expected a path that begins with / or a variable, such as "{path}"`, word)
	}
	return template(word)
}

// target parses [TEMPLATE] [@LABEL].
func target(words []string) (t *model.Target, err error) {
	t = &model.Target{}
	if n := len(words); n > 0 && len(words[n-1]) > 1 && words[n-1][0] == '@' {
		t.Label = words[n-1][1:]
		words = words[:n-1]
	}

	if len(words) > 1 || len(words) == 0 && t.Label == "" {
		return nil, errors.New("expected a path, a @LABEL, or both")
	} else if len(words) == 1 {
		t.URI, err = pathTemplate(words[0])
	}

	return t, err
}

func targetWords(t *model.Target) []string {
	words := appendIf(nil, t.URI != "", string(t.URI))
	if t.Label == "" && t.URI == "" {
		return []string{"@" + model.Internal}
	}
	return appendIf(words, t.Label != "", "@"+t.Label)
}

func readTryFiles(b *block, l *line) (err error) {
	t := &model.TryFiles{Status: 404}
	words := l.Statement().Values()
	if i := slices.Index(words, "else"); i >= 0 {
		if rest := words[i+1:]; len(rest) == 1 && strings.Trim(rest[0], "0123456789") == "" {
			t.Status, err = number(rest[0], 200, 599, "a status")
		} else {
			t.Status = 0
			t.Else, err = target(rest)
		}

		words = words[:i]
	}

	if n := len(words); err == nil && n > 1 && words[n-2] == "in" {
		t.Root, err = absolutePath(words[n-1])
		words = words[:n-2]
	}
	if err == nil && len(words) == 0 {
		err = errors.New(`expected paths, such as "{path}" "{path}/" else /index.php`)
	}

	for i := 0; err == nil && i < len(words); i++ {
		if words[i] == "" || strings.ContainsAny(words[i][:1], "=@") || strings.Contains(words[i], "?") {
			return fmt.Errorf(`%q: expected a file's path; write "else" before a status or a target`, words[i])
		}
		var name model.Template
		name, err = pathTemplate(words[i])
		t.Names = append(t.Names, name)
	}

	b.Actions.TryFiles = t
	return err
}

func (p *printer) reroutes(a *model.Actions) {
	p.lineIf(a.Rewrite != "", "rewrite", appendIf([]string{string(a.Rewrite)}, a.RewriteForServer, "for_server")...)

	if t := a.TryFiles; t != nil {
		words := appendIf(texts(t.Names), t.Root != "", "in", t.Root)
		if t.Else != nil {
			words = append(append(words, "else"), targetWords(t.Else)...)
		}
		p.line("try_files", appendIf(words, t.Else == nil && t.Status != 0 && t.Status != 404, "else", strconv.Itoa(t.Status))...)
	}

	if a.Reroute != nil {
		p.line("reroute", targetWords(a.Reroute)...)
	}
	if a.AccelRedirect != nil {
		p.line("accel_redirect", appendIf(nil, !*a.AccelRedirect, "off")...)
	}

	p.list("accel_ignore", a.AccelIgnore...)
}
