package convert_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestPastedCharactersStopTheImport(t *testing.T) {
	for _, row := range []struct{ kind, lines, want string }{
		{"haproxy", "http-request deny if { path_beg /a\u00a0/admin }", "f:2: U+00A0"},
		{"haproxy", "http-request deny if { path_beg /a\xa0/admin }", "f:2: U+00A0"},
		{"haproxy", "acl a path_beg /admin\u200b", "f:2: U+200B"},
		{"haproxy", "acl a path_beg \"/admin\u200b\"", "f:2: U+200B"},
		{"haproxy", "acl a path_beg '/a'\u00a0/admin", "f:2: U+00A0"},
		{"haproxy", "acl a hdr_sub(user-agent) –i bot", "f:2: U+2013"},
		{"haproxy", "acl a hdr_sub(user-agent) “bot”", "f:2: U+201C"},
		{"haproxy", "acl a hdr_sub(user-agent) ‘bot’", "f:2: U+2018"},
		{"haproxy", "description it’s ours – really # “a\u00a0b”", "<nil>"},
		{"haproxy", "acl a hdr(x) \"“a\u00a0b”\" /管理（旧） /\xb9\xa0", "<nil>"},
		{"nginx", "location /admin\u00a0{ deny all; }", "f:2: U+00A0"},
		{"nginx", "location /admin { index a.html；\ndeny all; }", "f:2: U+FF1B"},
		{"nginx", "location '/admin\u200b' { deny all; }", "f:2: U+200B"},
		{"nginx", "location /管理 { return 200 '“a”\u3000👩\u200d💻'; } # a\u00a0b", "<nil>"},
	} {
		if _, err := read(row.kind, "f", around(row.kind, row.lines)); !strings.HasPrefix(fmt.Sprint(err), row.want) {
			t.Errorf("%+q: got %v, want %s", row.lines, err, row.want)
		}
	}
}
