package forward

import (
	"cmp"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	plainText    = "text/plain; charset=utf-8"
	retryAfter   = "5" // seconds, with a 503 from a pool that is down or full
	statusClosed = 444 // is recorded for the action "close"; the number is nginx's
)

// refuse sends one of the proxy's own errors.
func (x *exchange) refuse(status int) { x.sendError(&x.out, status, "") }

// sendError sends the page in file, or else the rule's error page, or else the status as text.
func (x *exchange) sendError(w message.ResponseWriter, status int, file string) {
	x.out.own = true

	p, ok := x.config.pages[file]
	if !ok {
		x.detour.failing = true
		p, ok = x.errorPage(status, false)
	}

	if !ok {
		p = statusPage(status)
	}

	w.Header().Set("Cache-Control", "no-store")
	sendPage(w, status, p)
}

func statusPage(status int) page {
	return page{body: strconv.Itoa(status) + " " + http.StatusText(status) + "\n", contentType: plainText}
}

func (p page) setHeaders(h *message.Header) {
	h.Update(p.header)
	h.Set("Content-Type", p.contentType)
	h.Set("Content-Length", strconv.Itoa(len(p.body)))
}

func sendPage(w message.ResponseWriter, status int, p page) {
	if message.HasBody(status) {
		p.setHeaders(w.Header())
	}

	w.WriteHeader(status)
	if message.HasBody(status) && p.body != "" {
		_, _ = io.WriteString(w, p.body) // after a failed write, there is no way to answer
	}
}

// answer sends a rule's fixed response. Without a file or a text, that is the error page for its status.
func (x *exchange) answer(a *model.Answer) {
	if a.Close {
		x.Status = statusClosed
		panic(http.ErrAbortHandler)
	}

	status := cmp.Or(a.Status, http.StatusOK)

	p, ok := x.config.pages[a.File]
	if !ok && a.Text == "" {
		x.detour.failing = status >= http.StatusMultipleChoices
		p, ok = x.errorPage(status, false)
	}

	if !ok {
		p = page{body: a.Text, contentType: plainText}
	}
	if a.Expand {
		p.body = x.actions.AnswerText.Expand(&x.request)
	}

	p.contentType = cmp.Or(a.ContentType, p.contentType)
	if status == http.StatusServiceUnavailable {
		x.out.Header().Set("Retry-After", retryAfter)
	}

	x.out.own = true
	sendPage(&x.out, status, p)
}

func (x *exchange) redirect(location string, status int) {
	x.out.Header().Set("Location", location)
	x.out.own = true
	sendPage(&x.out, status, page{contentType: plainText})
}

// safeLocation returns location, the expansion of template, changed so that text from the request
// can't redirect to another host. Browsers drop tabs, read a backslash as a slash, and read two
// leading slashes as the start of a host name.
func safeLocation(template model.Template, location string) string {
	literal, _, hasVariable := strings.Cut(string(template), "{")
	if !hasVariable {
		return location
	}

	path, query, hasQuery := strings.Cut(location, "?")
	if strings.ContainsAny(path, "\\\t") {
		location = strings.NewReplacer(`\`, "%5C", "\t", "%09").Replace(path)
		if hasQuery {
			location += "?" + query
		}
	}

	// Two slashes in the template itself name a host on purpose.
	if strings.HasPrefix(literal, "//") {
		return location
	}

	return oneLeadingSlash(location)
}

func oneLeadingSlash(path string) string {
	for strings.HasPrefix(path, "//") || strings.HasPrefix(path, `/\`) {
		path = "/" + path[2:]
	}
	return path
}
