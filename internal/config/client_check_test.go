package config

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/selfsigned"
)

func TestClientCheck(t *testing.T) {
	const groups = "virtual_server_group web {\n192.0.2.1 80\n192.0.2.1 443\n192.0.2.2 443\n}\n"
	for name, row := range map[string]struct{ head, lines, want, finding string }{
		"defaults":           {lines: "client_check http://a/b", want: "http://a/b [] 3s 10s 192.0.2.1:81"},
		"all options":        {lines: "client_check https://a/ {\nstatus_code 200-399 401\nregex hi\nregex_no_match\nconnect_timeout 1\ndelay_loop 1min\n}", want: "https://a/ [200-399 401] 1s 1m0s hi true 192.0.2.1:81"},
		"all ports":          {head: "192.0.2.1 0", lines: "persistence_timeout 9\nclient_check https://a/", want: "https://a/ [] 3s 10s 192.0.2.1:443"},
		"a group":            {head: "group web", lines: "client_check https://a/", want: "https://a/ [] 3s 10s 192.0.2.1:443 192.0.2.2:443"},
		"no port fits":       {head: "group web", lines: "client_check http://a:81/", finding: "one with the URL's port"},
		"UDP":                {lines: "protocol UDP\nclient_check http://a/", finding: "it needs a TCP service"},
		"DNS over UDP":       {lines: "protocol UDP\nclient_check dns://a", want: "dns://a [] 3s 10s 192.0.2.1:81"},
		"a datagram for TCP": {lines: "client_check udp://a:81", finding: "it needs a UDP service"},
		"a foreign option":   {lines: "client_check mysql://a {\nstatus_code 200\n}", finding: "need a URL with http"},
		"a missing CA":       {lines: "client_check tls://a {\nca /none\n}", finding: "the check is ignored"},
		"no URL":             {lines: "client_check", finding: "expected one URL"},
		"only a path":        {lines: "client_check /index.html", finding: "expected a URL"},
		"a long timeout":     {lines: "client_check http://a/ {\nconnect_timeout 31\n}", finding: "at most 30s"},
		"a hasty round":      {lines: "client_check http://a/ {\ndelay_loop 0.5\n}", want: "http://a/ [] 3s 10s 192.0.2.1:81", finding: "expected"},
		"no regex":           {lines: "client_check http://a/ {\nregex_no_match\n}", want: "http://a/ [] 3s 10s 192.0.2.1:81", finding: "needs a regex"},
		"a password":         {lines: "client_check http://u:secret@a/", finding: "without a user name"},
		"the last counts":    {lines: "client_check http://a/\nclient_check http://b/", want: "http://b/ [] 3s 10s 192.0.2.1:81", finding: "line"},
	} {
		file := filepath.Join(t.TempDir(), "keepalived.conf")
		text := ""
		switch row.head {
		case "":
			row.head = "192.0.2.1 81"
		case "group web":
			text = groups
		}

		text += "virtual_server " + row.head + " {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n" + row.lines + "\nreal_server 198.51.100.11 {\n}\n}\n"
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		c, findings, err := Load(file, Options{})
		must.NoError(t, err)

		got, said := "", ""
		if k := c.VirtualServers[0].ClientCheck; k != nil {
			got = fmt.Sprint(k.URL, " ", k.Status, k.Timeout, k.Delay)
			if k.Regex != nil {
				got += fmt.Sprint(" ", k.Regex.Pattern, " ", k.Regex.Not)
			}

			for _, service := range k.Services {
				got += " " + k.Target(service).String()
			}
		}

		for _, f := range findings {
			if f.Keyword == "client_check" || f.Keyword == "delay_loop" || f.Keyword == "ca" {
				said += f.Reason
			}
		}

		shown := fmt.Sprint(c.LeftOut)
		if strings.Contains(shown, "secret") || (len(c.LeftOut) == 1) != (row.finding != "" && name != "the last counts") {
			t.Errorf("%s: the status shows %s", name, shown)
		}
		if got != row.want || !strings.Contains(said, row.finding) || row.finding == "" && said != "" {
			t.Errorf("%s: got %q and %q, want %q and %q", name, got, said, row.want, row.finding)
		}
	}
}

func TestClientCheckOptions(t *testing.T) {
	folder := t.TempDir()
	ca, _ := selfsigned.PEM(&x509.Certificate{})
	must.NoError(t, os.WriteFile(folder+"/ca.pem", ca, 0o600))

	for options, want := range map[string]checker.Visit{
		"verify_certificate":                   {URL: "https://a/", Verify: true},
		"ca " + folder + "/ca.pem":             {URL: "tls://a", Verify: true, CA: string(ca)},
		"helo_name lvs.example":                {URL: "smtp://a", HELO: "lvs.example"},
		"type mx":                              {URL: "dns://a", Type: "MX"},
		"payload 01":                           {URL: "udp://a:81", Datagram: &checker.UDP{Payload: []byte{1}, MaxReply: 255}},
		"require_reply 0x\nmax_reply_length 9": {URL: "udp://a:81", Datagram: &checker.UDP{Require: true, Reply: []byte{0}, ReplyMask: []byte{0xf0}, MaxReply: 9}},
	} {
		protocol := "TCP"
		if want.Datagram != nil {
			protocol = "UDP"
		}

		text := fmt.Sprintf("virtual_server 192.0.2.1 81 {\nlb_algo rr\nlb_kind DR\nprotocol %s\nclient_check %s {\n%s\n}\nreal_server 192.0.2.11 {\n}\n}\n", protocol, want.URL, options)
		must.NoError(t, os.WriteFile(folder+"/keepalived.conf", []byte(text), 0o600))
		c, findings, err := Load(folder+"/keepalived.conf", Options{})
		must.NoError(t, err)

		got := c.VirtualServers[0].ClientCheck
		if got == nil {
			t.Fatalf("%s: %v", options, findings)
		}

		want.Timeout = checker.NewVisit(want.URL).Timeout
		if diff := cmp.Diff(want, got.Visit); diff != "" {
			t.Errorf("%s (-want +got):\n%s", options, diff)
		}
	}
}
