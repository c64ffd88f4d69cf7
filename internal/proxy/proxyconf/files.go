package proxyconf

import (
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// fileRows serve local files and run scripts.
var fileRows = keyword.Table[block]{
	keyword.OptionalBlock("files", "FOLDER [{ ... }]", "Serves a local folder", filesTable, beginFiles, endFiles),
	keyword.OptionalBlock("fastcgi", "[FOLDER] [{ ... }]", "Says which script a request runs on a pool with `protocol fastcgi`. "+
		"FOLDER is the document root as the server sees it. Default: that of the site's `files`", fastCGITable, beginFastCGI, nil),
}

// A filesBlock is a files block that is being read.
type filesBlock struct {
	*model.Files
	file *file
}

var filesTable = strict(keyword.Table[filesBlock]{
	keyword.Texts("index", "NAME...", "The files to try for a folder. Default: index.html, and with `php` first index.php",
		func(f *filesBlock) *[]string { return &f.Index }),
	keyword.Text("fallback", "PATH", "The file below the folder that replaces a missing one. Default: none, which is 404",
		func(f *filesBlock) *string { return &f.Fallback }),
	keyword.Of("default_type", "MEDIA_TYPE", "The type of a file whose extension is unknown. The content decides nothing. Default: application/octet-stream",
		mediaType, func(f *filesBlock) *string { return &f.DefaultType }),
	{Name: "type", Values: "MEDIA_TYPE EXTENSION...", Help: "The type of the files with these extensions. Default: by /etc/mime.types", Repeats: true, Read: readType},
	keyword.Switch("outer_links", "Follows symbolic links that lead out of the folder", func(f *filesBlock) *bool {
		return &f.OuterLinks
	}),
	keyword.Switch("reroute_index", "Looks the rules up again with the path of a folder's index file, as nginx does. A folder without one gets 403",
		func(f *filesBlock) *bool { return &f.RerouteIndex }),
	{Name: "no_index", Values: "TEMPLATE", Help: "Reroutes a request for a folder without an index file to this path and query", Read: readNoIndex},
	keyword.Switch("listing", "Lists a folder without an index file, if the proxy's user may read it", func(f *filesBlock) *bool {
		return &f.Listing
	}),
	{
		Name:   "php",
		Values: "unix:PATH|POOL",
		Read:   readPHP,
		Help:   "Runs the folder's .php files, also as index or fallback, on PHP-FPM's socket or on a pool with `protocol fastcgi`",
	},
	keyword.Texts("uploads", "NAME...", "Names of folders, at any depth, in which `php` runs nothing. Default: upload uploads files storage",
		func(f *filesBlock) *[]string { return &f.Uploads }),
})

func beginFiles(b *block, l *line) (*filesBlock, error) {
	root, err := l.Path()
	if err != nil {
		return nil, err
	}
	b.Actions.Files = &model.Files{Root: root}
	return &filesBlock{b.Actions.Files, b.file}, b.claimAnswer(l)
}

func endFiles(_ *block, f *filesBlock) error {
	for _, name := range f.Uploads {
		if name == "" || strings.Contains(name, "/") {
			return fmt.Errorf("uploads %q: expected the name of a folder, without a slash", name)
		}
	}

	if f.PHP == "" && f.Uploads != nil {
		return errors.New("uploads needs php")
	}

	return nil
}

func readType(f *filesBlock, l *line) error {
	const usage = "a media type and extensions without a dot, such as text/javascript js mjs"
	words, err := values(l, 2, many, usage)
	if err != nil {
		return err
	}

	t := model.MediaType{Type: words[0], Extensions: strings.Fields(strings.ToLower(strings.Join(words[1:], " ")))}
	if !strings.Contains(t.Type, "/") ||
		len(t.Extensions) == 0 ||
		strings.ContainsAny(strings.Join(t.Extensions, ""), "./") {
		return errors.New("expected " + usage)
	}

	f.Types = append(f.Types, t)
	return checkMediaType(t.Type)
}

func readNoIndex(f *filesBlock, l *line) error {
	text, err := l.Text()
	if err != nil || !strings.HasPrefix(text, "/") {
		return errors.New("expected a path that begins with /")
	}
	f.NoIndex, err = template(text)
	return err
}

func (p *printer) files(a *model.Actions) {
	if f := a.Files; f != nil {
		p.lineOrBlock("files", []string{f.Root}, func() {
			p.list("index", f.Index...)
			p.list("fallback", f.Fallback)
			p.list("default_type", f.DefaultType)

			for _, t := range f.Types {
				p.line("type", append([]string{t.Type}, t.Extensions...)...)
			}

			p.lineIf(f.OuterLinks, "outer_links")
			p.lineIf(f.RerouteIndex, "reroute_index")
			p.list("no_index", string(f.NoIndex))
			p.lineIf(f.Listing, "listing")
			p.list("php", f.PHP)
			p.list("uploads", f.Uploads...)
		})
	}

	p.fastCGI(a.FastCGI)
}
