package proxyconf

import (
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var logRows = keyword.Table[model.Config]{
	{Name: "access_log", Values: "FILE|- [json]", Help: "Logs each request, in the combined format or as JSON. `-` is standard output. Default: no log", Read: readAccessLog},
}

func readAccessLog(c *model.Config, l *line) error {
	words, err := values(l, 1, 2, "a file or -, and optionally json")
	if err != nil {
		return err
	}
	log := model.AccessLog{Path: words[0]}
	if len(words) == 2 {
		log.JSON, err = choice(words[1], []string{"combined", "json"}, map[string]bool{"combined": false, "json": true})
	}
	if err == nil && log.Path != "-" {
		log.Path, err = absolutePath(log.Path)
	}
	c.AccessLog = log
	return err
}

func (p *printer) accessLog(c *model.Config) {
	if c.AccessLog.Path != "" {
		p.line("access_log", appendIf([]string{c.AccessLog.Path}, c.AccessLog.JSON, "json")...)
	}
}
