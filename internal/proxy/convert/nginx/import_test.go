package nginx

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/convert/samples"
	"github.com/drover-lvs/drover/test/must"
)

func TestSamples(t *testing.T) {
	folder := samples.Folder(t)
	for _, s := range samples.Nginx {
		t.Run(s.Name, func(t *testing.T) {
			result, err := Import(folder+"/conf", s.Nginx())
			s.Check(t, result, err)
		})
	}
}

func TestDefaultType(t *testing.T) {
	const server = "server { root /www; }"
	for text, want := range map[string]string{
		server:                                            "",
		"events {} http {" + server + "}":                 "text/plain",
		"default_type text/csv;" + server:                 "text/csv",
		"default_type csv;" + server:                      "",
		"default_type application/octet-stream;" + server: "",
	} {
		result, err := Import("/nowhere/conf", text)
		must.NoError(t, err)
		if got := result.Config.Sites[0].Default.Files.DefaultType; got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestOnlyAWholeFileMustDeclareItsFormats(t *testing.T) {
	for text, want := range map[string]string{
		"access_log log main;":                                  "<nil>",
		"access_log log off;":                                   "earlier log_format",
		"log_format off $status; access_log log off;":           "<nil>",
		"events {} http { access_log log main; }":               "earlier log_format",
		"events {} http { include none; access_log log main; }": "<nil>",
	} {
		if _, err := Import("/nowhere/conf", text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestUpperCaseKeepsTheServerVerified(t *testing.T) {
	result, err := Import("/nowhere/conf", "upstream App { server 192.0.2.1; } server { location / { proxy_ssl_verify ON; proxy_pass HTTPS://APP; } }")
	must.NoError(t, err)
	if p := result.Config.Pools[0]; p.TLS.Insecure || p.Servers[0].Host != "192.0.2.1" {
		t.Errorf("got %+v with %+v", p.Servers, p.TLS)
	}
}
