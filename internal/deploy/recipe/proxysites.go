package recipe

import (
	"slices"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// A proxySite is a site block of proxy.conf.
type proxySite struct {
	App          app
	Names        []string
	Certificates []string
	Redirect     string // the host to which port 80 sends visitors, if Drover is the web server
	TrialRoot    string
}

// ProxySites returns the site blocks of proxy.conf. In a transition, the former names and the
// certificate from a file stay, and port 80 does what it did.
func (v view) ProxySites() (all []proxySite) {
	var fromFile []string
	httpsFromFile := v.HTTPS != "" && v.HTTPS != acme
	if httpsFromFile || v.Transition && v.has("site.pem", "site.key")(v.Self) {
		fromFile = []string{"/etc/drover/site.pem /etc/drover/site.key"}
	}

	shown := v.Site
	if v.Transition {
		shown = v.former
	}

	for _, a := range v.Apps {
		s := proxySite{App: a, Names: a.Names(), Certificates: fromFile}
		if a.candidate > 0 {
			s.TrialRoot = a.rootOf(a.candidate)
		}

		if shown.HTTPS != "" {
			s.Redirect = a.Host
			if !a.Extra {
				s.Redirect = Host(shown)
			}
		}

		others := s
		if !a.Extra && (fromFile != nil || v.WebServer == site.Drover) {
			others.Names = []string{"*"}
			all = append(all, others)
		}

		if !a.Extra && shown.HTTPS == acme {
			s.Names = append(s.Names, slices.DeleteFunc(shown.Names(), func(name string) bool {
				return slices.Contains(v.Names(), name)
			})...)
		}

		if v.HTTPS == acme {
			s.Certificates = append([]string{"auto"}, fromFile...)
		}
		if v.HTTPS == acme || a.Extra {
			all = append(all, s)
		}
	}

	return all
}
