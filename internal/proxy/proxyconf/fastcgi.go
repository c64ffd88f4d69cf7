package proxyconf

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

var fastCGITable = strict(keyword.Table[model.FastCGI]{
	keyword.Text("index", "NAME", "The script for a path that ends in a slash. Default: none", func(f *model.FastCGI) *string {
		return &f.Index
	}),
	keyword.Of("split", "REGEX", "Its two groups are the script's name and PATH_INFO. Default: the name ends at the first .php",
		splitPattern, func(f *model.FastCGI) *string { return &f.Split }),
	{
		Name:    "param",
		Values:  "NAME TEMPLATE [if_not_empty]",
		Repeats: true,
		Read:    readParam,
		Help:    "Sends a parameter, besides or instead of the headers and those of nginx's fastcgi.conf",
	},
})

func beginFastCGI(b *block, l *line) (f *model.FastCGI, err error) {
	f = &model.FastCGI{}
	b.Actions.FastCGI = f
	if l.HasValue() {
		f.Root, err = l.Path()
	}
	return f, err
}

func splitPattern(l *line) (string, error) {
	text, err := l.Text()
	if err != nil {
		return "", err
	}

	if re, err := regexp.Compile(text); err != nil || re.NumSubexp() != 2 {
		return "", fmt.Errorf(`%q: expected a regular expression (RE2) with two groups, such as ^(.+?\.php)(/.*)$`, text)
	}

	return text, nil
}

func readParam(f *model.FastCGI, l *line) error {
	const usage = `a name, a value and optionally if_not_empty; put " around a value with blanks`
	words, err := values(l, 2, 3, usage)
	switch {
	case err != nil:
		return err
	case len(words) == 3 && words[2] != "if_not_empty":
		return errors.New("expected " + usage)
	case token(words[0], "") != nil:
		return fmt.Errorf("%q: expected the name of a parameter, such as APP_ENV", words[0])
	case strings.Contains(words[1], "\x00"): // other control characters may stay: PHP_VALUE has lines
		return fmt.Errorf("%q: expected no NUL", words[1])
	}

	p := model.Param{Name: words[0], Value: model.Template(words[1]), NotEmpty: len(words) == 3}
	f.Params = append(f.Params, p)
	_, err = route.ParseTemplate(p.Value)

	return err
}

// readPHP takes a pool's name, or defines a pool that is named after a socket.
func readPHP(f *filesBlock, l *line) (err error) {
	if f.PHP, err = l.Text(); err != nil {
		return err
	}

	if !strings.Contains(f.PHP, "/") {
		f.file.poolUses = append(f.file.poolUses, poolUse{l.Statement().At, f.PHP})
		return nil
	}

	s, err := socketServer(l)
	if err != nil {
		return err
	}

	f.PHP = "php:" + strings.Map(func(c rune) rune {
		if isPoolName(string(c)) {
			return c
		}
		return '-'
	}, s.Socket[1:])

	return f.file.addPHPPool(f.PHP, s)
}

func (f *file) addPHPPool(name string, s model.Server) error {
	for i := range f.Pools {
		if p := &f.Pools[i]; p.Name == name && len(p.Servers) == 1 && p.Servers[0].Socket == s.Socket {
			return nil
		}
	}

	if other, ok := f.pools[name]; ok {
		return fmt.Errorf("its pool %s is already defined at %s: define another pool, and name it here",
			name, route.Place(other, s.At))
	}

	p := NewPool(name)
	p.At = s.At
	p.Protocol = model.FCGI
	p.Servers = []model.Server{s}
	f.pools[name] = s.At
	f.Pools = append(f.Pools, p)

	return nil
}

// checkScripts refuses a block that can't run its scripts, or that would send the source of one.
func (f *file) checkScripts(table *route.Table) {
	pools := route.FastCGIPools(f.Config)
	for _, a := range table.Actions() {
		at := a.Site.At
		word := "site"
		if a.Rule != nil {
			at = a.Rule.At
			word = keywordOf(a.Rule)
		}

		if a.Files != nil && a.Files.PHP != "" && !pools[a.Files.PHP] {
			f.errorf(at, word, "php needs protocol fastcgi in the pool %s", a.Files.PHP)
		}
		if pools[a.Pool] && a.Script.Root == "" && a.FileParam() < 0 {
			f.errorf(at, word, "the pool %s needs the folder of its scripts: add fastcgi FOLDER", a.Pool)
		}

		for _, page := range a.Pages() {
			if a.Site.RunsScripts && route.IsSource(page) {
				f.errorf(at, word, "%s would be sent as it is, not run: name a file that is no script", page)
			}
		}
	}
}

func (p *printer) fastCGI(f *model.FastCGI) {
	if f == nil {
		return
	}

	p.lineOrBlock("fastcgi", appendIf(nil, f.Root != "", f.Root), func() {
		p.list("index", f.Index)
		p.list("split", f.Split)
		for _, param := range f.Params {
			p.line("param", appendIf([]string{param.Name, string(param.Value)}, param.NotEmpty, "if_not_empty")...)
		}
	})
}
