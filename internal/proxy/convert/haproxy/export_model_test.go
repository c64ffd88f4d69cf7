package haproxy

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// needless has the fields that may leave an export as it is.
var needless = map[string]string{
	"StandardEngine": "it chooses a part of Drover",
	"At Warnings Access ACME Peers Buffers CacheSize":                         "they are about Drover's own process and file",
	"Maps FastCGI Queue HashOn Certificates Networks Name Zone Found Leaving": "they count only with another field",
	"Default.Redirect Default.Answer Default.Files":                           "the site has a pool, and a rule has these in its turn",
	"NoRetryBudget": "HAProxy has no budget",
	"ClientZone AccelIgnore RewriteForServer Once": "they count only with a keyword that the export reports",
	"Checks": "they are the director's, and no part of the model",
}

// samplesOf has a value for the types whose zero value or inside says nothing.
var samplesOf = map[string]any{
	"[]netip.Prefix": []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}, "*bool": new(true), "model.Scheduler": model.First,
	"model.Protocol": model.FCGI, "model.Methods": model.AllMethods, "model.Property": model.Method, "model.HeaderOp": model.Remove,
	"[]model.Failure": []model.Failure{model.NoFailure}, "*model.Limit": &model.Limit{Requests: 1, Per: 1e9},
	"*model.Answer":     &model.Answer{Status: 200, Text: "{method}"},
	"model.RetryServer": model.SameServer,
	"*model.Discover":   &model.Discover{Settings: &discoverconf.Discover{}},
}

// TestEveryFieldIsExportedOrReported sets each field of the model in turn.
func TestEveryFieldIsExportedOrReported(t *testing.T) {
	c, _, err := proxyconf.Parse("conf", `drover {
		pool p { real_server 192.0.2.1 80 { backup } }
		site * { pool p
			path /a { header A b }
		} }`)
	if err != nil {
		t.Fatal(err)
	}

	export := func() (string, string) {
		text, report := Export(c)
		lines := ""
		for _, l := range report.Lines {
			lines += fmt.Sprint(*l)
		}
		return text, lines
	}

	var walk func(v reflect.Value, path string)
	walk = func(v reflect.Value, path string) {
		for names := range needless {
			if slices.ContainsFunc(strings.Fields(names), func(name string) bool { return strings.HasSuffix(path, "."+name) }) {
				return
			}
		}

		sample, known := samplesOf[v.Type().String()]
		if strings.HasSuffix(path, ".ClientKeepAlive") { // it is on by default
			sample = new(false)
		}

		switch {
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				walk(v.Field(i), path+"."+v.Type().Field(i).Name)
			}
			return
		case v.Kind() == reflect.Slice && v.Len() > 0 && !known:
			walk(v.Index(0), path)
			return
		}

		text, report := export()
		old := reflect.ValueOf(v.Interface())
		defer v.Set(old)

		change(v)
		if known {
			v.Set(reflect.ValueOf(sample))
		}

		newText, newReport := export()
		if newText == text && newReport == report {
			t.Errorf("%s is neither exported nor reported", path)
		} else if v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct && newReport == report {
			walk(v.Elem(), path)
		}
	}

	c.Sites[0].Rules[0].Guards.Deny = convert.Everyone
	walk(reflect.ValueOf(c).Elem(), "Config")
}

// change gives a value another one.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.String:
		v.SetString(v.String() + "https://x")
	case reflect.Uint16:
		v.SetUint(v.Uint() + 1)
	case reflect.Int, reflect.Int64:
		v.SetInt(v.Int() + 2)
		if v.Type().String() == "time.Duration" {
			v.SetInt(v.Int() + 7e9)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		change(v.Index(0))
	}
}

func TestLackingGuardsClose(t *testing.T) {
	for _, block := range []string{"path /a { auth_request /x }", "path /a { basic_auth r /users }", `path /a { when "{user}" ann { status 200 } }`} {
		c, _, err := proxyconf.Parse("conf", "drover { site * { status 204\n"+block+" } }")
		if err != nil {
			t.Fatal(err)
		}

		const deny = "http-request deny if { var(txn.site) -m int 1 } { var(txn.path) -m reg '(?s)^(/a|/a/.*)\\z' } { src 0.0.0.0/0 ::/0 }"
		if text, report := Export(c); report.Whole() || !strings.Contains(text, deny) {
			t.Errorf("%s is open:\n%s", block, text)
		}
	}
}
