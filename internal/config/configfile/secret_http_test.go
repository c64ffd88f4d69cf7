package configfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

// In these lines, < and > enclose what must be masked.
func TestSecretsInHeadersAndRequests(t *testing.T) {
	inSite := func(line string) string { return strings.Replace(withSites, "path /soon", line+"\npath /soon", 1) }
	inCheck := func(line string) string {
		return strings.Replace(withSites, ".21 80", ".21 80 { SIMPLE_CHECK {\n"+line+"\nreceive OK\n} }", 1)
	}
	for _, marked := range []string{
		inSite(`request_header Authorization <"Bearer a b">`),
		inSite(`add_request_header "X-From-CDN" <abc> # why`),
		inSite(`# request_header X-Old <abc>`),
		inSite(`request_header X-Signed <"{host}:abc">`),
		inSite(`path /a { request_header X-Key <abc> }`),
		inSite(`when_header X-Auth not <abc def> { status 403 }`),
		inSite(`when_header not ignore_case X-Auth <abc> { cookie preview <abc> { status 403 } }`),
		inSite(`cookie preview=<abc> { status 204 }`),
		inSite(`cookie "preview=<abc>" { status 204 }`),
		inSite(`query token=<abc> { status 204 }`),
		inSite(`add_header Set-Cookie <"preview=abc; Secure">`),
		"$K=<abc>\n" + inSite(`request_header X-Key <$K>`),
		inSite("request_header Host a.example\nrequest_header X-Client \"{client_ip}\"\nheader X-Frame-Options DENY\nremove_header X-Key"),
		inSite(`when_header X-Debug not { status 204 }`),
		inSite("basic_auth Staff {\nuser ann password <\"{PLAIN}a b\">\nuser bob password <\"\\x241$abc$cHgLV/0OyE/5zKc1lDo0o0\">\n}"),
		inSite("# cy:<$1$abc$cHgLV/0OyE/5zKc1lDo0o0>\n# user di \"<{SHA}lI0OH0WdoE/oe0HAdiHwtq5j1Ro=>\""),
		inSite(`when not "{header.X-Key}" <abc def> { when_regex "a{cookie.b}" ignore_case <"^abc$"> { status 403 } }`),
		inSite(`when "{query.token}" <abc> { when "{query.page}{header.Accept}" 1 { status 403 } }`),
		inSite("map a \"{header.X-Key}\" {\nmatch <abc> \"{host}\" # }\n# match <old> 1\nregex <\"^a{2}\"> 1\n}\n# match this"),
		inSite("map a \"{cookie.a}\" { match <abc> 1 }\nmap b \"{host}\" { match abc 1 }"),
		inCheck(`request <"AUTH abc\r\n">`),
		inCheck(`request <"GET / HTTP/1.0\r\nX-Token: abc\r\n\r\n">`),
		inCheck(`request "PING\r\n"`),
	} {
		text := strings.NewReplacer("<", "", ">", "").Replace(marked)
		masked, secrets := secretVariables(text).mask(text, 1)
		got := placeholder.ReplaceAllStringFunc(masked, func(string) string {
			secret := secrets[0]
			secrets = secrets[1:]
			return "<" + secret + ">"
		})
		if got != marked {
			t.Errorf("got\n%s\nwant\n%s", got, marked)
		}

		e := newEditor(t, text)
		e.Loader.CheckProxy = proxyconf.Check
		c, err := e.Check(masked+"# edited\n", control.Administrator)
		must.NoError(t, err)
		if c.Refusal != nil {
			t.Errorf("an administrator can't edit\n%s%v", masked, c.Refusal)
		}
	}
}

func TestFindingsQuoteNoSecret(t *testing.T) {
	for _, line := range []string{
		`when_header X-Auth "s3cret[" { deny all }`, `cookie a s3cret$ { deny all }`, `request_header X-Key "s3cret{"`, `request_header X-Key Bearer s3cret`,
	} {
		text := strings.Replace(withSites, "path /soon", line+"\nallow plain\npath /soon", 1)
		masked, _ := secretVariables(text).mask(text, 1)
		e := newEditor(t, text)
		e.Loader.CheckProxy = proxyconf.Check

		c, err := e.Check(masked, control.Administrator)
		must.NoError(t, err)

		said := fmt.Sprint(c.Findings, c.Refusal)
		if len(c.Findings) < 2 || strings.Contains(said, "s3cret") || !strings.Contains(said, `"plain"`) {
			t.Errorf("%s: got %s", line, said)
		}
	}
}
