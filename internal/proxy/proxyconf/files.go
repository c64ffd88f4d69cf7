package proxyconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// fileRows serve local files and run scripts.
var fileRows = keyword.Table[block]{
	keyword.OptionalBlock("files", "FOLDER [{ ... }]", "Serves a local folder", filesTable, beginFiles, nil),
}

var filesTable = strict(keyword.Table[model.Files]{
	keyword.Texts("index", "NAME...", "The files to try for a folder. Default: index.html", func(f *model.Files) *[]string { return &f.Index }),
	keyword.Text("fallback", "PATH", "The file below the folder that replaces a missing one. Default: none, which is 404",
		func(f *model.Files) *string { return &f.Fallback }),
	keyword.Of("default_type", "MEDIA_TYPE", "The type of a file whose extension is unknown. The content decides nothing. Default: application/octet-stream",
		mediaType, func(f *model.Files) *string { return &f.DefaultType }),
})

func beginFiles(b *block, l *line) (*model.Files, error) {
	root, err := l.Path()
	if err != nil {
		return nil, err
	}
	b.Actions.Files = &model.Files{Root: root}
	return b.Actions.Files, b.claimAnswer(l)
}

func (p *printer) files(a *model.Actions) {
	if f := a.Files; f != nil {
		p.lineOrBlock("files", []string{f.Root}, func() {
			p.list("index", f.Index...)
			p.list("fallback", f.Fallback)
			p.list("default_type", f.DefaultType)
		})
	}
}
