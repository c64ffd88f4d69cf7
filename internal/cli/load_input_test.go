package cli

import (
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

// The site returns each request's query and body as the server's name, so the report shows what was sent.
func TestLoadTakesInputAsItComes(t *testing.T) {
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Got", fmt.Sprintf("%s%+q", r.URL.RawQuery, body))

		switch r.URL.Path {
		case "/gbk":
			w.Header().Set("Got", "\xb7\xfe")
		case "/v1/services":
			http.Error(w, `{"error": "\u001b[2Jno"}`, http.StatusForbidden)
		}
	})

	site := httptest.NewServer(handler)
	console := httptest.NewTLSServer(handler)
	defer site.Close()
	defer console.Close()

	t.Chdir(t.TempDir())
	for name, text := range map[string][]byte{"form": []byte("\uFEFFa=1\r\n"), "ca": certificateOf(console), "token": []byte("t")} {
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, row := range []struct{ url, options, want string }{
		{site.URL + "/?q=a b中%20", "", "q=a%20b%E4%B8%AD%20"},
		{site.URL, "--data @form --data b=2", `"a=1&b=2"`},
		{site.URL, "--data @form -H Content-Type:text/plain", `"\ufeffa=1\r\n"`},
		{site.URL, "--data @form --html ./form", "the test reads this file"},
		{site.URL + "/gbk", "", `\xb7\xfe`},
		{site.URL, "--token-file /dev/null --director " + console.URL, "is empty"},
		{strings.Replace(site.URL, "//", "//u:it's@", 1), "", "//u:***@"},
		{"http://[2001:db8::1]/", "--resolve x", "[2001:db8::1]:80:ADDRESS"},
		{site.URL, "--token-file token --director-cacert ca --director " + console.URL + "/#/pools", "services: ?[2Jno"},
	} {
		_, stdout, stderr := runDrover(append([]string{"load", row.url}, strings.Fields("-d 1ms --timeout 1min --server-header Got "+row.options)...)...)
		if !strings.Contains(stdout+stderr, row.want) {
			t.Errorf("%s %s: want %q in:\n%s%s", row.url, row.options, row.want, stdout, stderr)
		}
	}
}

func certificateOf(s *httptest.Server) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
}
