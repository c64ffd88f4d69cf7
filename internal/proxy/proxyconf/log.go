package proxyconf

import (
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

var logRows = keyword.Table[model.Config]{{
	Name:   "access_log",
	Values: "FILE|- [json] [format TEMPLATE]",
	Read:   readAccessLog,
	Help: "Logs each request, in the combined format or as JSON. `-` is standard output. Default: no log. " +
		"With `json`, a template's values are escaped for JSON strings. It may also use `{" +
		strings.Join(model.LogVariables, "}`, `{") + "}`",
}}

func readAccessLog(c *model.Config, l *line) (err error) {
	var log model.AccessLog
	words := l.Statement().Values()
	if n := len(words) - 2; n > 0 && words[n] == "format" {
		if log.Format, err = logFormat(words[n+1]); err != nil {
			return err
		}

		warnOfLogFormat(l, words[n+1])
		words = words[:n]
	}

	if len(words) == 0 || len(words) > 2 || words[len(words)-1] == "format" {
		return errors.New(`expected a file or -, and optionally json and format TEMPLATE; put " around the template`)
	}

	log.Path = words[0]
	if len(words) == 2 {
		log.JSON, err = choice(words[1], []string{"combined", "json"}, map[string]bool{"combined": false, "json": true})
	}
	if err == nil && log.Path != "-" {
		log.Path, err = absolutePath(log.Path)
	}

	c.AccessLog = log
	return err
}

func logFormat(word string) (model.Template, error) {
	if word == "" || strings.Contains(word, "\n") {
		return "", fmt.Errorf("%q: expected a template of one line", word)
	}
	_, err := route.ParseLogFormat(model.Template(word))
	return model.Template(word), err
}

func (p *printer) accessLog(c *model.Config) {
	if log := c.AccessLog; log.Path != "" {
		p.line("access_log", appendIf(appendIf([]string{log.Path}, log.JSON, "json"), log.Format != "", "format", string(log.Format))...)
	}
}
