package proxyconf

import "testing"

func TestSiteLimitsClientRequests(t *testing.T) {
	for values, zone := range map[string]string{"7": "", "7 zone shop": "shop"} {
		site := mustParse(t, inSite("max_client_requests "+values)).Sites[0]
		if site.MaxClientRequests != 7 || site.ClientZone != zone {
			t.Errorf("%s: got %d in zone %q", values, site.MaxClientRequests, site.ClientZone)
		}
	}

	for _, values := range []string{"0", "7 shop", "7 in shop", "7 zone shop 8"} {
		if _, _, err := Parse("f", inSite("max_client_requests "+values)); err == nil {
			t.Errorf("%s is accepted", values)
		}
	}
}

func TestSiteCanOnlyTurnItsLogOff(t *testing.T) {
	if !mustParse(t, inSite("access_log off")).Sites[0].Unlogged {
		t.Error("the site is logged")
	}

	if _, _, err := Parse("f", inSite("access_log /var/log/site.log")); err == nil {
		t.Error("a site has a log of its own")
	}
}
