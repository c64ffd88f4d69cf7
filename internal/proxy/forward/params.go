package forward

import (
	"cmp"
	"strconv"
	"strings"
	"sync"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// usualParams are those of nginx's fastcgi.conf that a template can express.
var usualParams = sync.OnceValue(func() map[string]route.Template {
	params := map[string]route.Template{}
	for name, text := range map[string]model.Template{
		"SCRIPT_FILENAME": "{document_root}{script_name}", "SCRIPT_NAME": "{script_name}", "QUERY_STRING": "{query}",
		"REQUEST_URI": "{original_uri}", "DOCUMENT_URI": "{clean_path}", "DOCUMENT_ROOT": "{document_root}",
		"SERVER_PROTOCOL": "{protocol}", "REQUEST_SCHEME": "{scheme}", "GATEWAY_INTERFACE": "CGI/1.1", "SERVER_SOFTWARE": "drover",
		"REMOTE_ADDR": "{client_ip}", "REMOTE_PORT": "{client_port}", "REMOTE_USER": "{user}",
		"SERVER_ADDR": "{local_ip}", "SERVER_PORT": "{local_port}", "SERVER_NAME": "{host}", "REDIRECT_STATUS": "200",
	} {
		params[name], _ = route.ParseTemplate(text) // the tests expand each
	}
	return params
})

// params returns what a FastCGI server learns of a request whose body has size bytes (RFC 3875, Section 4.1).
func (x *exchange) params(size int64) map[string]string {
	q, p := &x.request, make(map[string]string, 32+len(x.fields))
	for _, f := range x.fields {
		addHeaderParam(p, f)
	}
	for name, value := range usualParams() {
		p[name] = value.Expand(q)
	}
	p["REQUEST_METHOD"], p["CONTENT_TYPE"], p["CONTENT_LENGTH"] = x.attempt.r.Method, p["HTTP_CONTENT_TYPE"], ""
	p["HTTP_HOST"] = cmp.Or(x.host, x.serverHost())
	if size > 0 || q.Header.Has("Content-Length") {
		length := strconv.FormatInt(size, 10)
		p["CONTENT_LENGTH"], p["HTTP_CONTENT_LENGTH"] = length, length
	}
	if name := x.actions.Site.Name; !strings.ContainsAny(name, "*?[") { // unlike Host, it is not the client's choice
		p["SERVER_NAME"] = name
	}
	if x.actions.Files != nil { // an index or a fallback has left the path as it was
		p["DOCUMENT_URI"] = q.Script.Name + q.Script.PathInfo
	}
	if q.Scheme == "https" {
		p["HTTPS"] = "on"
	}
	if q.Script.PathInfo != "" {
		p["PATH_INFO"] = q.Script.PathInfo
	}
	for i, value := range x.actions.Params {
		own := &x.actions.FastCGI.Params[i]
		if p[own.Name] = value.Expand(q); own.NotEmpty && p[own.Name] == "" {
			delete(p, own.Name)
		}
	}
	return p
}

// addHeaderParam joins the lines of one header, since PHP keeps only the last parameter of a name.
func addHeaderParam(p map[string]string, f message.Field) {
	name := "HTTP_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
	switch earlier, repeated := p[name]; {
	case !repeated:
		p[name] = f.Value
	case name == "HTTP_COOKIE":
		p[name] = earlier + "; " + f.Value
	default:
		p[name] = earlier + ", " + f.Value
	}
}
