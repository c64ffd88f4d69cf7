package lamp

import (
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
)

// offered lists the packages that apt can install on a bare machine: the packages that `drover deploy` may ask for,
// and a few that a server of the user's own may have.
const offered = `apache2 libapache2-mod-php nginx php-fpm php-mysql php-opcache mariadb-server mariadb-backup rsync
wordpress wordpress-theme-twentytwentythree php-mbstring php-xml php-zip openssl ca-certificates kmod nftables
php cron logrotate msmtp msmtp-mta systemd-timesyncd sudo php-curl php-bcmath php-gd php-gmp pebble`

// bareRoot returns the Debian file tree of a bare lab's servers.
func (c Config) bareRoot() debian.Root {
	root := debian.Minimal(c.Release())
	if c.Preinstalled { // the tree that the guide's WordPress site has too
		guide := Config{LAMP: lab.LAMP{Servers: len(lab.Servers), App: lab.WordPress}, Web: lab.Apache}
		root = rootOf(c.Release(), lab.Servers[0], guide.steps())
	}
	return root.Offering(strings.Fields(offered)...)
}

// bootBare boots servers without Drover. The client is the administrator's machine: it has Drover,
// and SSH logins to them.
func (s Site) bootBare(ctx context.Context, c Config, begin func(string)) error {
	for _, node := range c.ServerNodes() {
		if err := s.makeDisk(ctx, node, c.bareRoot(), begin); err != nil {
			return err
		}
	}

	if err := s.makeDisk(ctx, lab.Client, debian.Minimal(c.Release()), begin); err != nil {
		return err
	}

	if err := install(s.Machine(lab.Client), s.Config.Program); err != nil {
		return fmt.Errorf("install Drover on %s: %w", lab.Client, err)
	}

	return s.start(ctx, lab.Client, begin)
}
