package proxyconf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

var errorPageRow = keyword.Row[block]{
	Name:    "error_page",
	Values:  "STATUS... FILE [raw]|reroute TARGET|redirect TEMPLATE [as STATUS|target] [intercept [always]]",
	Repeats: true,
	Read:    readErrorPage,
	Help: "Replaces the proxy's own errors, and with `intercept` also the servers' responses with these statuses. " +
		"With `always`, such a response gets the proxy's own text if the page can't be sent, as after another error page. " +
		"A `raw` file is a whole HTTP response, as HAProxy's are. `as` changes the status; `as target` takes the one that the reroute leads to",
}

func readErrorPage(b *block, l *line) (err error) {
	var page model.ErrorPage
	words := l.Statement().Values()
	if n := len(words); n > 1 && words[n-2] == "intercept" {
		words, page.Always = cutLastWord(words, "always")
	}

	words, page.Intercept = cutLastWord(words, "intercept")
	if n := len(words); n > 2 && words[n-2] == "as" {
		page.Status = model.StatusOfTarget
		if words[n-1] != "target" {
			if page.Status, err = number(words[n-1], 200, 599, "a status"); err != nil {
				return err
			}
		}

		words = words[:n-2]
	}

	words, page.Raw = cutLastWord(words, "raw")
	end := slices.IndexFunc(words, func(word string) bool { return word == "reroute" || word == "redirect" })
	if end < 0 {
		end = len(words) - 1
	}
	if end < 1 {
		return errors.New("expected statuses and a file, such as 502 504 /etc/drover/sorry.html")
	}

	page.Statuses, err = statuses(words[:end], 300)
	if err == nil {
		err = readErrorSource(&page, words[end], words[end+1:])
	}

	b.Actions.ErrorPages = append(b.Actions.ErrorPages, page)
	return err
}

// readErrorSource reads the words that say where the page comes from.
func readErrorSource(page *model.ErrorPage, first string, rest []string) (err error) {
	switch {
	case page.Raw && (len(rest) > 0 || page.Status != 0):
		return errors.New("a raw file has its own status: expected only statuses, the file and raw")
	case first == "reroute":
		page.Reroute, err = target(rest)
	case page.Status == model.StatusOfTarget:
		return errors.New(`"as target" needs reroute: expected a status`)
	case first != "redirect":
		page.File, err = absolutePath(first)
	case len(rest) != 1 || rest[0] == "":
		return errors.New("expected one URL after redirect")
	case page.Status != 0 && !slices.Contains(redirectStatuses, page.Status):
		return fmt.Errorf("as %d: expected the status 301, 302, 303, 307 or 308", page.Status)
	default:
		page.Redirect, err = template(rest[0])
	}

	return err
}

func cutLastWord(words []string, last string) ([]string, bool) {
	if n := len(words); n > 0 && words[n-1] == last {
		return words[:n-1], true
	}
	return words, false
}

func (p *printer) errorPage(page *model.ErrorPage) {
	words := appendIf(texts(page.Statuses), page.File != "", page.File)
	words = appendIf(appendIf(words, page.Raw, "raw"), page.Redirect != "", "redirect", string(page.Redirect))
	if page.Reroute != nil {
		words = append(append(words, "reroute"), targetWords(page.Reroute)...)
	}

	words = appendIf(words, page.Status > 0, "as", strconv.Itoa(page.Status))
	words = appendIf(words, page.Status == model.StatusOfTarget, "as", "target")
	words = appendIf(words, page.Intercept, "intercept")
	p.line("error_page", appendIf(words, page.Always, "always")...)
}
