package proxyconf

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var actionRows = slices.Concat(answerRows, fileRows, rerouteRows, keyword.Table[block]{
	{Name: "replace_prefix", Values: "FROM TO [keep_location]", Help: "Replaces the beginning of the path that the server gets, and undoes that in its Location header, unless that has FROM already or `keep_location` follows", Read: readReplacePrefix},
	{Name: "replace_location", Values: "FROM TO", Help: "Replaces the beginning of a server's Location header", Repeats: true, Read: readReplaceLocation},
	headerRow("header", model.Set, "Sets a response header", responseHeaders),
	headerRow("add_header", model.Add, "Adds a value to a response header", responseHeaders),
	headerRow("remove_header", model.Remove, "Removes a response header", responseHeaders),
	headerRow("request_header", model.Set, "Sets a header for the server. That may be Host", requestHeaders),
	headerRow("add_request_header", model.Add, "Adds a value to a header for the server", requestHeaders),
	headerRow("remove_request_header", model.Remove, "Keeps a header from the server", requestHeaders),
	errorPageRow,
	keyword.Of("timeout", "TIME", "The longest silence of a server, or of a client within a body. Default: 60s", timeout,
		func(b *block) *time.Duration { return &b.Actions.Timeout }),
	keyword.Of("charset", "NAME", "Adds this charset to the type of HTML, XML, JavaScript and plain text that name none", func(l *line) (string, error) {
		name, err := l.Text()
		return name, cmp.Or(err, token(name, "charset"))
	}, func(b *block) *string { return &b.Actions.Charset }),
	keyword.Of("compress", "[on|off]", "Compresses text with gzip. Default: off", optionalSwitch, func(b *block) **bool {
		return &b.Actions.Compress
	}),
}, transferRows, cacheRows, keyword.Table[block]{mapRow()})

func requestHeaders(a *model.Actions) *[]model.HeaderEdit  { return &a.RequestHeaders }
func responseHeaders(a *model.Actions) *[]model.HeaderEdit { return &a.ResponseHeaders }

func headerRow(name string, op model.HeaderOp, help string, at func(*model.Actions) *[]model.HeaderEdit) keyword.Row[block] {
	count := 2
	shown := "NAME TEMPLATE"
	usage := `a name and a value; put " around a value with blanks`
	if op == model.Remove {
		count = 1
		shown = "NAME"
		usage = "one name"
	}

	conditional := op != model.Remove && !strings.Contains(name, "request")
	if conditional {
		shown = shown + " [on_success]"
		help = help + ". With `on_success`, only if the status is below 400"
	}

	return keyword.Row[block]{Name: name, Values: shown, Help: help, Repeats: true, Read: func(b *block, l *line) error {
		most := count
		if words := l.Statement().Values(); conditional && len(words) == 3 && words[2] == "on_success" {
			most++
		}

		words, err := values(l, count, most, usage)
		if err != nil {
			return err
		}

		e := model.HeaderEdit{Op: op, Name: words[0], OnSuccess: most > count}
		if err := token(e.Name, "header"); err != nil {
			return err
		}

		if strings.EqualFold(e.Name, "Content-Length") || strings.EqualFold(e.Name, "Transfer-Encoding") {
			return fmt.Errorf("%s says where a message ends: only the proxy sets it", e.Name)
		}
		if op != model.Remove {
			e.Value, err = template(words[1])
		}
		if strings.EqualFold(e.Name, "Host") {
			e.Value = model.Template(asciiHost(string(e.Value)))
		}

		*at(&b.Actions) = append(*at(&b.Actions), e)
		return err
	}}
}

func readReplacePrefix(b *block, l *line) error {
	most := 2
	if words := l.Statement().Values(); len(words) == 3 && words[2] == "keep_location" {
		most++
	}

	words, err := values(l, 2, most, "two paths, such as /app/ /")
	if err != nil {
		return err
	}
	if !strings.HasPrefix(words[0], "/") {
		return fmt.Errorf("%q: expected a path that begins with /", words[0])
	}

	to := words[1]
	if to != "" && to[0] != '/' ||
		strings.ContainsFunc(to, func(c rune) bool { return c <= ' ' || c == 0x7f || c == '?' || c == '#' }) {
		return fmt.Errorf("%q: expected a path that begins with /, escaped as in a URL", to)
	}

	b.Actions.ReplacePrefix = &model.Prefix{From: words[0], To: words[1], OneWay: most == 3}
	return nil
}

func readReplaceLocation(b *block, l *line) error {
	words, err := values(l, 2, 2, "two beginnings of URLs, such as http://app:8080/ /")
	if err != nil {
		return err
	}
	if words[0] == "" || strings.ContainsFunc(words[1], func(c rune) bool { return c < ' ' || c == 0x7f }) {
		return errors.New("expected two beginnings of URLs")
	}

	b.Actions.Locations = append(b.Actions.Locations, model.Prefix{From: words[0], To: words[1]})
	return nil
}
