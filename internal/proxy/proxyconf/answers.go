package proxyconf

import (
	"cmp"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// answerRows say who answers a request. A block has at most one of them.
var answerRows = keyword.Table[block]{
	{Name: "pool", Values: "NAME", Help: "Sends the request to a server of this pool", Read: readPoolUse},
	{
		Name:    "redirect",
		Values:  "TEMPLATE [STATUS] [exact]",
		Repeats: true,
		Read:    readRedirect,
		Help: "Redirects, by default with 302. A bare origin such as `https://example.com` keeps the path and query, unless `exact` follows. " +
			"Directly in a site and without a status, it redirects only the requests for another scheme or host, with 301 or 308",
	},
	{Name: "status", Values: "STATUS [FILE|text TEXT|template TEMPLATE] [type MEDIA_TYPE]", Help: "Answers with a fixed response. In HTML, XML and JSON, the values of variables are escaped", Read: readAnswer},
	{Name: "close", Help: "Closes the connection, or the HTTP/2 stream, without a response. The log has the status 444", Read: func(b *block, l *line) error {
		b.Actions.Answer = &model.Answer{Close: true}
		return cmp.Or(noValues(l), b.claimAnswer(l))
	}},
}

func mediaType(l *line) (string, error) {
	text, err := l.Text()
	if err != nil {
		return "", err
	}
	if !strings.Contains(text, "/") { // browsers would guess
		return "", fmt.Errorf("%q: expected a type and a subtype, such as text/plain", text)
	}

	return text, checkMediaType(text)
}

func checkMediaType(text string) error {
	if _, _, err := mime.ParseMediaType(text); err != nil || strings.ContainsAny(text, "\r\n") {
		return fmt.Errorf("%q: expected a media type, such as text/html", text)
	}
	return nil
}

// claimAnswer records the line that says who answers. It fails if a line of another kind has said so.
func (b *block) claimAnswer(l *line) error {
	s := l.Statement()
	other := b.answer
	mayRepeat := s.Keyword() != "redirect" || s.Conditional
	if other != nil && (other.Keyword() != s.Keyword() || !mayRepeat) {
		return fmt.Errorf("%s at %s already answers these requests: remove one of them",
			other.Keyword(), route.Place(other.At, s.At))
	}

	b.answer = s
	return nil
}

// A poolUse is a line that names a pool, which may be defined after it.
type poolUse struct {
	at   syntax.Position
	name string
}

func readPoolUse(b *block, l *line) (err error) {
	if b.Actions.Pool, err = l.Text(); err != nil {
		return err
	}
	b.file.poolUses = append(b.file.poolUses, poolUse{l.Statement().At, b.Actions.Pool})
	return b.claimAnswer(l)
}

// isOrigin reports whether a text is a scheme and a host, with nothing after them.
func isOrigin(text string) bool {
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	return isHTTP && u.Host != "" && text == u.Scheme+"://"+u.Host
}

// asciiURL returns a URL or its template with the host as clients send it.
func asciiURL(text string) string {
	scheme, rest, _ := strings.Cut(text, "//")
	if !slices.Contains([]string{"", "http:", "https:"}, scheme) || rest == "" {
		return text
	}
	end := strings.IndexAny(rest+"/", "/?#{")
	return scheme + "//" + asciiHost(rest[:end]) + rest[end:]
}

// asciiHost converts a name outside ASCII, and leaves all else as it is typed.
func asciiHost(text string) string {
	if route.IsASCII(text) || strings.ContainsAny(text, "{@") {
		return text
	}
	return route.ASCIIHost(text)
}

var redirectStatuses = []int{301, 302, 303, 307, 308}

func readRedirect(b *block, l *line) error {
	words, err := values(l, 1, 3, "a URL, and optionally a status")
	if err != nil {
		return err
	}

	words = slices.Concat([]string{asciiURL(words[0])}, words[1:])
	if b.site != nil && len(words) == 1 && isOrigin(strings.TrimSuffix(words[0], "/")) {
		return b.site.setCanonical(strings.TrimSuffix(words[0], "/"))
	}

	r := &model.Redirect{Status: 302}
	rest := words[1:]

	if r.To, err = template(words[0]); err != nil {
		return err
	}

	first, _, _ := strings.Cut(words[0], "/")
	if words[0] == "" || first != "" && !strings.ContainsAny(first, ":{?") {
		return fmt.Errorf("%q: expected a URL that begins with https://, http:// or /", words[0])
	}

	if len(rest) > 0 && rest[len(rest)-1] == "exact" {
		rest = rest[:len(rest)-1]
	} else if isOrigin(words[0]) {
		r.To += "{uri}"
	}

	if len(rest) > 0 {
		r.Status, _ = number(rest[0], 301, 308, "")
	}
	if len(rest) > 1 || !slices.Contains(redirectStatuses, r.Status) {
		return fmt.Errorf("%q: expected the status 301, 302, 303, 307 or 308", strings.Join(rest, " "))
	}

	b.Actions.Redirect = r
	return b.claimAnswer(l)
}

func (s *site) setCanonical(origin string) error {
	if s.Canonical != "" {
		return fmt.Errorf("the site already redirects to %s: remove one of them", s.Canonical)
	}
	s.Canonical = origin
	return nil
}

func readAnswer(b *block, l *line) error {
	const usage = "a status, then optionally a file or text TEXT, then type MEDIA_TYPE"
	words, err := values(l, 1, 5, usage)
	if err != nil {
		return err
	}

	a := &model.Answer{}
	rest := words[1:]

	if a.Status, err = number(words[0], 200, 599, "a status"); err != nil {
		return err
	}

	if len(rest) > 1 && (rest[0] == "text" || rest[0] == "template") {
		a.Text = rest[1]
		a.Expand = rest[0] == "template"
		rest = rest[2:]
	} else if len(rest) > 0 && strings.HasPrefix(rest[0], "/") {
		a.File, _ = absolutePath(rest[0])
		rest = rest[1:]
	}

	if len(rest) == 2 && rest[0] == "type" {
		a.ContentType = rest[1]
		rest = nil
		if err := checkMediaType(a.ContentType); err != nil {
			return err
		}
	}

	if len(rest) > 0 {
		return errors.New("expected " + usage)
	}

	b.Actions.Answer = a
	return b.claimAnswer(l)
}
