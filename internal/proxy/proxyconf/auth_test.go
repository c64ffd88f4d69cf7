package proxyconf

import (
	"fmt"
	"strings"
	"testing"
)

func TestMistakesInAuthLogAndCache(t *testing.T) {
	inUsers := func(lines string) string { return inSite("basic_auth a {;;" + lines + ";;}") }
	inCache := func(line string) string { return inSite("cache { " + line + " }") }
	log := func(values string) string { return inSite("};;proxy { access_log " + values) }
	for text, want := range map[string]string{
		inSite("basic_auth /etc/users"):                                 "expected a realm, and a file or a block of users",
		inSite("basic_auth Staff only"):                                 `"only": expected a file name`,
		inSite(`basic_auth "a\n" /users`):                               "expected no control characters",
		inSite("basic_auth a /a;;basic_auth b /b"):                      "the block already has one",
		inUsers("user ann s3cret"):                                      `expected NAME password "HASH"`,
		inUsers("user ann s3cret s3cret"):                               `expected NAME password "HASH"`,
		inUsers("user ann password s3cret"):                             "expected a whole hash",
		inUsers("user ann:s3cret password s3cret"):                      "expected a name without a colon",
		inUsers("user ann password {PLAIN}s3cret"):                      `put " around`,
		inSite("auth_request http://auth/"):                             "expected a path of this site",
		inSite(`auth_request "/a b"`):                                   "expected a path of this site",
		inSite(`auth_request "/{nothing}"`):                             "unknown variable {nothing}",
		inSite("auth_request /a;;auth_request /b"):                      "the block already has one",
		inSite("cache off { lifetime 1s }"):                             "expected no block after off",
		inCache("lifetime"):                                             "expected a time such as 10min",
		inCache("lifetime 200 10min"):                                   `"10min": expected a status`,
		inCache("lifetime soon"):                                        `"soon": `,
		inCache("stale 0"):                                              "expected a time above 0",
		inCache("stale 1h 200"):                                         `"200": expected a status from 400`,
		inCache("bypass"):                                               "expected templates",
		inCache(`no_store "{nothing}"`):                                 "unknown variable {nothing}",
		log("- format"):                                                 "expected a file or -",
		log("- format a b"):                                             "expected a file or -",
		log(`- format "a\nb"`):                                          "expected a template of one line",
		log(`- format "{staus}"`):                                       "did you mean {status}?",
		inUsers(strings.Repeat(`user a password "{PLAIN}s3cret";;`, 2)): "already has a user with this name",
	} {
		_, findings, err := Parse("f", text)
		got := fmt.Sprint(findings)
		if err == nil || !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
			t.Errorf("%s\ngot %s, want %s", text, got, want)
		}
	}
}

func TestGuardsAreDescribedWithoutHashes(t *testing.T) {
	const hash = "$apr1$YpTds/BV$EM3FZ2MLFy1upiWAZ3QDn1"
	c, findings, err := Parse("f", inSite(`basic_auth a /users { user ann password "`+hash+`" }`))
	if err != nil || len(findings) > 0 {
		t.Fatal(findings, err)
	}

	g := &c.Sites[0].Guards
	got := fmt.Sprint(DescribeGuards(g))
	if got != "[basic_auth a /users]" || g.BasicAuth.Users[0].Hash != hash {
		t.Errorf("got %s, and users %v", got, g.BasicAuth.Users)
	}
}
