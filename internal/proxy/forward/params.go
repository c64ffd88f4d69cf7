package forward

import (
	"cmp"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

type param struct {
	name  string
	value route.Template
}

// defaultParams are the parameters of nginx's fastcgi.conf that a template can express.
var defaultParams = sync.OnceValue(func() (params []param) {
	templates := map[string]model.Template{
		"SCRIPT_FILENAME":   "{document_root}{script_name}",
		"SCRIPT_NAME":       "{script_name}",
		"QUERY_STRING":      "{query}",
		"REQUEST_URI":       "{original_uri}",
		"DOCUMENT_URI":      "{clean_path}",
		"DOCUMENT_ROOT":     "{document_root}",
		"SERVER_PROTOCOL":   "{protocol}",
		"REQUEST_SCHEME":    "{scheme}",
		"GATEWAY_INTERFACE": "CGI/1.1",
		"SERVER_SOFTWARE":   "drover",
		"REMOTE_ADDR":       "{client_ip}",
		"REMOTE_PORT":       "{client_port}",
		"REMOTE_USER":       "{user}",
		"SERVER_ADDR":       "{local_ip}",
		"SERVER_PORT":       "{local_port}",
		"SERVER_NAME":       "{host}",
		"REDIRECT_STATUS":   "200",
	}

	for name, text := range templates {
		value, _ := route.ParseTemplate(text) // the tests expand each template
		params = append(params, param{name, value})
	}

	return params
})

// params returns what a FastCGI server learns of a request whose body has size bytes (RFC 3875, Section 4.1).
func (x *exchange) params(size int64) message.Header {
	q := &x.request
	text := x.Request.Text
	p := &x.scriptParams
	p.Reset()

	for i := range x.fields {
		addHeaderParam(p, text, &x.fields[i])
	}

	for _, param := range defaultParams() {
		p.Add(param.name, param.value.Expand(q))
	}

	p.Add("REQUEST_METHOD", x.attempt.r.Method)
	p.Add("CONTENT_TYPE", p.Get("HTTP_CONTENT_TYPE"))
	p.Set("HTTP_HOST", cmp.Or(x.host, x.serverHost()))

	length := ""
	if size > 0 || q.Header.Has("Content-Length") {
		length = text.Number(size, 10)
		p.Set("HTTP_CONTENT_LENGTH", length)
	}
	p.Add("CONTENT_LENGTH", length)

	// Unless it is a pattern, the site's name is safer than Host, which the client chooses.
	if name := x.actions.Site.Name; !strings.ContainsAny(name, "*?[") {
		p.Set("SERVER_NAME", name)
	}

	// With "files", the script may be an index or a fallback, which the path does not name.
	if x.actions.Files != nil {
		p.Set("DOCUMENT_URI", q.Script.Name+q.Script.PathInfo)
	}

	if q.Scheme == "https" {
		p.Add("HTTPS", "on")
	}
	if q.Script.PathInfo != "" {
		p.Add("PATH_INFO", q.Script.PathInfo)
	}

	// The rule's own parameters come last, so that they override all others.
	for i, template := range x.actions.Params {
		own := &x.actions.FastCGI.Params[i]
		value := template.Expand(q)
		if own.NotEmpty && value == "" {
			p.Del(own.Name)
		} else {
			p.Set(own.Name, value)
		}
	}

	return *p
}

// addHeaderParam adds a header as HTTP_NAME. It joins the fields of one name, because PHP keeps only
// the last parameter of a name.
func addHeaderParam(p *message.Header, text *message.Text, f *message.Field) {
	b := append(make([]byte, 0, 64), "HTTP_"...)
	for _, c := range []byte(f.Name) {
		if c == '-' {
			c = '_'
		} else if 'a' <= c && c <= 'z' {
			c -= 'a' - 'A'
		}
		b = append(b, c)
	}

	name := text.Copy(b)
	switch {
	case !p.Has(name):
		p.Add(name, f.Value)
	case name == "HTTP_COOKIE":
		p.Set(name, p.Get(name)+"; "+f.Value)
	default:
		p.Set(name, p.Get(name)+", "+f.Value)
	}
}
