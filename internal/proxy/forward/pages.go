package forward

import (
	"cmp"
	"fmt"
	"io"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

const maxPage = 4 << 20 // bytes of a file that is kept in memory

// A page is a fixed body. A page from a raw file has a status and headers too.
type page struct {
	body, contentType string
	status            int
	header            message.Header
}

// pageKey returns the key in Config.pages. File names are absolute, so no name collides with a raw page's key.
func pageKey(p *model.ErrorPage) string {
	if p.Raw {
		return "raw " + p.File
	}
	return p.File
}

// onlyBody reports whether an error page leaves the response's status and headers as they are.
func onlyBody(p *model.ErrorPage) bool { return p.File != "" && !p.Raw && p.Status == 0 }

// findErrorPage returns the index of the error page for a status, or -1.
func (x *exchange) findErrorPage(status int, fromServer bool) int {
	if x.actions == nil || x.detour.usedErrorPage {
		return -1
	}

	return slices.IndexFunc(x.actions.ErrorPages, func(p model.ErrorPage) bool {
		return (p.Intercept || !fromServer) && slices.Contains(p.Statuses, status)
	})
}

// withholds reports whether a server's response must not reach the client, even if no error page can replace it.
func (x *exchange) withholds(status int) bool {
	return slices.ContainsFunc(x.actions.ErrorPages, func(p model.ErrorPage) bool {
		return p.Always && slices.Contains(p.Statuses, status)
	})
}

// errorPage returns the page that replaces the body of a response with this status. Error pages that
// change more than the body are left to followErrorPage.
func (x *exchange) errorPage(status int, fromServer bool) (page, bool) {
	i := x.findErrorPage(status, fromServer)
	if i < 0 || !onlyBody(&x.actions.ErrorPages[i]) {
		return page{}, false
	}

	return x.config.pages[x.actions.ErrorPages[i].File], true
}

// readPages reads the pages of the block at a position.
func (c *Config) readPages(at syntax.Position, actions *model.Actions) (bad model.FileErrors) {
	read := func(name string, raw bool) {
		if err := c.readPage(name, raw); err != nil {
			bad = append(bad, model.FileError{At: at, Err: err})
		}
	}

	if actions.Answer != nil {
		read(actions.Answer.File, false)
	}

	for _, p := range actions.ErrorPages {
		read(p.File, p.Raw)
	}

	return bad
}

// linkedSources returns an error for each page that is a link to a script, in a site that runs scripts.
func linkedSources(table *route.Table, pools []model.Pool) (bad model.FileErrors) {
	sorryPages := map[string]string{}
	for i := range pools {
		sorryPages[pools[i].Name] = pools[i].SorryPage
	}

	seen := map[string]bool{"": true}
	for _, a := range table.Actions() {
		pages := append(a.Pages(), sorryPages[a.Pool])
		if a.Files != nil {
			pages = append(pages, sorryPages[a.Files.PHP])
		}

		for _, name := range pages {
			if seen[name] || !a.Site.RunsScripts {
				continue
			}

			seen[name] = true
			if target := realName(name); route.IsSource(target) {
				err := fmt.Errorf("the page %s is the script %s, whose source would be sent: name another file", name, target)
				bad = append(bad, model.FileError{At: a.Site.At, Err: err})
			}
		}
	}

	return bad
}

// realName returns the name of a page without symbolic links. Only the helper may be able to look into its folder, so
// the name comes from the open file.
func realName(name string) string {
	file, err := privsep.OpenFile(name, openFlags, 0)
	if err != nil {
		return "" // readPage reports the error
	}
	defer file.Close()

	target, err := os.Readlink(fmt.Sprint("/proc/self/fd/", file.Fd()))
	if err != nil {
		target, _ = filepath.EvalSymlinks(name)
	}

	return target
}

func (c *Config) readPage(name string, raw bool) error {
	key := pageKey(&model.ErrorPage{File: name, Raw: raw})
	if _, ok := c.pages[key]; ok || name == "" {
		return nil
	}

	// With this placeholder, a file that can't be read is reported only once.
	c.pages[key] = page{}

	body, err := readFile(name)
	if err != nil {
		return fmt.Errorf("read page: %w", err)
	}

	p := page{body: string(body), contentType: cmp.Or(mime.TypeByExtension(filepath.Ext(name)), plainText)}
	if raw {
		p, err = parseResponse(p.body)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	} else if !utf8.Valid(body) {
		p.contentType = withoutCharset(p.contentType)
	}

	c.pages[key] = p
	return nil
}

// parseResponse reads a whole response as people type it: lines may end in LF or CR alone, and its
// length need not be right.
func parseResponse(text string) (p page, err error) {
	if !strings.Contains(text, "\n") {
		text = input.LineEnds(text)
	}

	line, text, _ := strings.Cut(strings.TrimPrefix(text, "\ufeff"), "\n")
	if words := strings.Fields(line); len(words) > 1 && strings.HasPrefix(words[0], "HTTP/1.") {
		p.status, _ = strconv.Atoi(words[1])
	}

	if p.status < 200 || p.status > 599 {
		return p, fmt.Errorf("line 1: %.40q: expected a status line, such as HTTP/1.1 503 Service Unavailable", line)
	}

	for n := 2; ; n++ {
		line, text, _ = strings.Cut(text, "\n")
		if strings.TrimSpace(line) == "" {
			break
		}

		name, value, ok := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		if !ok || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return p, fmt.Errorf("line %d: %.40q: expected a header, or an empty line before the body", n, line)
		}

		p.header.Add(http.CanonicalHeaderKey(name), value)
	}

	dropHopByHop(&p.header)
	p.body = text
	p.contentType = cmp.Or(p.header.Get("Content-Type"), "text/html")

	return p, nil
}

// readFile reads a regular file of at most maxPage bytes.
func readFile(name string) ([]byte, error) {
	file, err := privsep.OpenFile(name, openFlags, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxPage {
		return nil, fmt.Errorf("%s: expected a regular file of at most %d MiB", name, maxPage>>20)
	}

	return io.ReadAll(io.LimitReader(file, maxPage))
}
