package proxyconf

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestPHPDefinesAPool(t *testing.T) {
	const site = "site %s {\nfiles /www {\nphp unix:/run/php/php8.2-fpm.sock\n}\n}\n"
	c, findings, err := Parse("f", "drover {\n"+fmt.Sprintf(site, "a")+fmt.Sprintf(site, "b")+"}")
	if err != nil || len(findings) > 0 {
		t.Fatal(findings, err)
	}

	want := NewPool("php:run-php-php8.2-fpm.sock")
	want.Protocol = model.FCGI
	want.Servers = []model.Server{{Socket: "/run/php/php8.2-fpm.sock", Weight: 1}}

	diff := cmp.Diff([]model.Pool{want}, c.Pools, sameMeaning)
	if diff != "" || c.Sites[1].Default.Files.PHP != want.Name {
		t.Errorf("(-want +got):\n%s", diff)
	}

	again, _, err := Parse("f", written(t, c))
	must.NoError(t, err)
	if diff := cmp.Diff(c, again, sameMeaning); diff != "" {
		t.Errorf("written and read (-want +got):\n%s", diff)
	}
}

func TestFastCGIFindings(t *testing.T) {
	const pools = "pool fpm {\nprotocol fastcgi\nreal_server unix:/a\n}\npool web {\nreal_server unix:/b\n}\n"
	for lines, want := range map[string]string{
		"files /a { php fpm }":         "",
		"files /a { php web }":         "php needs protocol fastcgi in the pool web",
		"files /a { php fmp }":         `"fmp": no such pool`,
		"files /a { php /run/a.sock }": "expected unix:/PATH",
		"files /a { php unix:/a/b }\npath /b { files /a { php unix:/a-b } }": "its pool php:a-b is already defined",
		"files /a { uploads media }":                                         "uploads needs php",
		"files /a { uploads /media }":                                        "without a slash",
		"files /a { type text/css .css }":                                    "extensions without a dot",
		"files /a { type css text/css }":                                     "expected a media type",
		"files /a { no_index a.php }":                                        "begins with /",
		"pool fpm":                                                           "f:9: site: the pool fpm needs the folder of its scripts",
		"path /a { pool fpm }":                                               "f:10: path: the pool fpm needs the folder",
		"pool fpm\nfastcgi { param SCRIPT_FILENAME /a.php }":                 "",
		"files /a\npath *.php { pool fpm }":                                  "",
		"fastcgi a":                                                          "begins with /",
		"fastcgi { split (a) }":                                              "with two groups",
		"fastcgi { param A b c }":                                            "optionally if_not_empty",
		"fastcgi { param A=b c }":                                            "the name of a parameter",
		`fastcgi { param A "\x00" }`:                                         "no NUL",
		`fastcgi { param A "{b}" }`:                                          "unknown variable",
		"files /a\nerror_page 404 /a/404.php":                                "",
		"files /a { php fpm }\nerror_page 404 /a/404.php":                    "/a/404.php would be sent as it is",
		"files /a { php fpm }\npath /b { status 503 /a/b.php }":              "/a/b.php would be sent as it is",
	} {
		_, _, err := Parse("f", "drover {\n"+pools+"site a {\n"+lines+"\n}\n}")
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", lines, err, want)
		}
	}
}
