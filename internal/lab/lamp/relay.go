package lamp

import "github.com/drover-lvs/drover/internal/lab"

// relayStep returns the step that makes the blog answer to 127.0.0.1, where a browser on the host reaches the lab.
func (s Site) relayStep() Step {
	commands := `sed -i '/ServerName/a\    ServerAlias 127.0.0.1' /etc/apache2/sites-available/blog.conf
systemctl reload apache2`
	if s.Config.Server == lab.Nginx {
		commands = `sed -i 's/server_name /&127.0.0.1 /' /etc/nginx/conf.d/blog.conf
systemctl reload nginx`
	}
	return Step{Chapter: "Open WordPress to this machine's browser", Nodes: s.Config.LAMP.ServerNodes(), Commands: commands}
}
