package forward

import (
	"cmp"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

const (
	plainText  = "text/plain; charset=utf-8"
	retryAfter = "5" // seconds, with a 503 from a pool that is down or full
)

// refuse sends one of the proxy's own errors.
func (x *exchange) refuse(status int) { x.sendError(&x.out, status, "") }

// sendError sends the page in file, or else the rule's error page, or else the status as text.
func (x *exchange) sendError(w http.ResponseWriter, status int, file string) {
	p, ok := x.config.pages[file]
	if !ok {
		p, ok = x.errorPage(status, false)
	}
	if !ok {
		p = page{strconv.Itoa(status) + " " + http.StatusText(status) + "\n", plainText}
	}
	w.Header().Set("Cache-Control", "no-store")
	x.out.own = true
	sendPage(w, status, p)
}

// errorPage returns the page that replaces a response with this status.
func (x *exchange) errorPage(status int, fromServer bool) (page, bool) {
	if x.actions != nil {
		for _, p := range x.actions.ErrorPages {
			if (p.Intercept || !fromServer) && slices.Contains(p.Statuses, status) {
				return x.config.pages[p.File], true
			}
		}
	}
	return page{}, false
}

func (p page) describe(h http.Header) {
	h["Content-Type"], h["Content-Length"] = []string{p.contentType}, []string{strconv.Itoa(len(p.body))}
}

func sendPage(w http.ResponseWriter, status int, p page) {
	if hasBody(status) {
		p.describe(w.Header())
	}
	w.WriteHeader(status)
	if hasBody(status) && p.body != "" {
		_, _ = io.WriteString(w, p.body) // the client has left
	}
}

func hasBody(status int) bool {
	return status >= 200 && status != http.StatusNoContent && status != http.StatusNotModified
}

func (x *exchange) answer(a *model.Answer) {
	status := cmp.Or(a.Status, http.StatusOK)
	p, ok := x.config.pages[a.File]
	if !ok && a.Text == "" {
		p, ok = x.errorPage(status, false)
	}
	if !ok {
		p = page{a.Text, plainText}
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
	sendPage(&x.out, status, page{"", plainText})
}

// safeLocation returns the expansion of a template, changed where the request's part of it would lead to another host.
// Browsers drop tabs, read a backslash as a slash, and read two leading slashes as the start of a host name.
func safeLocation(template model.Template, location string) string {
	literal, _, hasVariable := strings.Cut(string(template), "{")
	if !hasVariable {
		return location
	}
	path, query, hasQuery := strings.Cut(location, "?")
	if strings.ContainsAny(path, "\\\t") {
		if location = strings.NewReplacer(`\`, "%5C", "\t", "%09").Replace(path); hasQuery {
			location += "?" + query
		}
	}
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
