package lamp

import (
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// relaySteps returns the steps that make the site work at 127.0.0.1, where a browser on the host reaches the lab.
func (s Site) relaySteps() []Step {
	servers := s.Config.LAMP.ServerNodes()
	if s.Config.LAMP.App == lab.WordPress {
		return []Step{{Chapter: "Open WordPress to this machine's browser", Nodes: servers, Commands: s.alias("blog", "", "127.0.0.1")}}
	}

	// The shop is the default site. Its pictures need a name of their own, and browsers resolve *.localhost
	// to loopback.
	const chapter, uploads = "Open the shop to this machine's browser", "uploads.localhost"

	// Turn http://127.0.0.1:PORT/ into uploads.localhost:PORT.
	address := strings.Replace(s.SiteURL(), "http://127.0.0.1", uploads, 1)
	address = strings.TrimSuffix(address, "/")

	return []Step{
		{Chapter: chapter, Nodes: servers, Commands: s.alias("shop", "uploads", uploads)},
		{Chapter: chapter, Nodes: servers[:1], Commands: "sed -i 's|^uploads = .*|uploads = //" + address + "|' /var/www/shop/shop.ini\ndrover files sync"},
	}
}

// alias returns the commands that give another name to the virtual hosts of a site whose names begin with prefix.
func (s Site) alias(site, prefix, name string) string {
	if s.Config.Server == lab.Nginx {
		appendName := `s/server_name \(` + prefix + `[^;]*\)/server_name \1 ` + name + "/"
		return "sed -i '" + appendName + "' /etc/nginx/conf.d/" + site + ".conf\nsystemctl reload nginx"
	}

	addAliasLine := "/ServerName " + prefix + `/a\    ServerAlias ` + name
	return "sed -i '" + addAliasLine + "' /etc/apache2/sites-available/" + site + ".conf\nsystemctl reload apache2"
}
