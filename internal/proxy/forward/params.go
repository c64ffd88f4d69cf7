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

// defaultParams are those of nginx's fastcgi.conf that a template can express.
var defaultParams = sync.OnceValue(func() (params []param) {
	for name, text := range map[string]model.Template{
		"SCRIPT_FILENAME": "{document_root}{script_name}", "SCRIPT_NAME": "{script_name}", "QUERY_STRING": "{query}",
		"REQUEST_URI": "{original_uri}", "DOCUMENT_URI": "{clean_path}", "DOCUMENT_ROOT": "{document_root}",
		"SERVER_PROTOCOL": "{protocol}", "REQUEST_SCHEME": "{scheme}", "GATEWAY_INTERFACE": "CGI/1.1", "SERVER_SOFTWARE": "drover",
		"REMOTE_ADDR": "{client_ip}", "REMOTE_PORT": "{client_port}", "REMOTE_USER": "{user}",
		"SERVER_ADDR": "{local_ip}", "SERVER_PORT": "{local_port}", "SERVER_NAME": "{host}", "REDIRECT_STATUS": "200",
	} {
		value, _ := route.ParseTemplate(text) // the tests expand each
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

	for _, usual := range defaultParams() {
		p.Add(usual.name, usual.value.Expand(q))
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
	if name := x.actions.Site.Name; !strings.ContainsAny(name, "*?[") { // unlike Host, it is not the client's choice
		p.Set("SERVER_NAME", name)
	}

	if x.actions.Files != nil { // an index or a fallback has left the path as it was
		p.Set("DOCUMENT_URI", q.Script.Name+q.Script.PathInfo)
	}
	if q.Scheme == "https" {
		p.Add("HTTPS", "on")
	}
	if q.Script.PathInfo != "" {
		p.Add("PATH_INFO", q.Script.PathInfo)
	}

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

// addHeaderParam joins the lines of one header, since PHP keeps only the last parameter of a name.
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

	switch name := text.Copy(b); {
	case !p.Has(name):
		p.Add(name, f.Value)
	case name == "HTTP_COOKIE":
		p.Set(name, p.Get(name)+"; "+f.Value)
	default:
		p.Set(name, p.Get(name)+", "+f.Value)
	}
}
