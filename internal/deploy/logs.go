package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

// logs has the command for each kind of log. Both journalctl and tail take -n and -f.
var logs = map[string]string{
	"errors":   "files /var/log/apache2/error.log /var/log/nginx/error.log /var/log/php*-fpm.log\njournal -u drover-proxy",
	"access":   "files /var/log/apache2/*access.log /var/log/nginx/access.log /var/log/drover-proxy/access.log",
	"drover":   "journal -u drover -u drover-agent -u drover-console -u " + recipe.CopyUnit + " -u " + recipe.CatchUpUnit,
	"database": "journal -u mariadb -u mysql",
	"cron":     "journal -t drover-cron",
	"mail":     "journal -t msmtp -t msmtpd",
}

// ParseLog parses a kind of log.
var ParseLog = site.OneOf(slices.Sorted(maps.Keys(logs))...)

// logFunctions start each reader in the background. Without a terminal, nothing would tell them
// that ssh has gone, so the script ends them when its input ends.
const logFunctions = `readers=
started() { if [ -n "$follow" ]; then readers="$readers $!"; else wait $!; fi; }
journal() { journalctl -q --no-hostname -o short-iso -n $lines ${follow:+-f} "$@" & started; }
files() { for file; do if [ -e "$file" ]; then tail -n $lines ${follow:+-F} "$file" & started; fi; done; }
`

// Logs prints the last lines of a kind of log from the named machines, or from all. With follow, it
// goes on until ctx ends.
func (v *Session) Logs(ctx context.Context, kind string, on []string, lines uint, follow bool, stdout, stderr io.Writer) error {
	targets, err := v.targets(Command{On: on, All: true, Root: true})
	if err != nil {
		return err
	}

	script := fmt.Sprintf("lines=%d\n%s%s\n", lines, logFunctions, logs[kind])
	mu := new(sync.Mutex)
	read := func(c *contact, script string, stdin io.Reader) error {
		status, err := v.stream(ctx, c, script, stdin, mu, stdout, stderr)
		if status != 0 {
			return fmt.Errorf("%s: can't read the log: exit status %d", c.Name, status)
		}
		return err
	}

	if !follow {
		for _, c := range targets {
			err = errors.Join(err, read(c, "follow=\n"+script, nil))
		}
		return err
	}

	endless, end := io.Pipe()
	defer end.Close()

	_ = plan.Each(targets, func(_ int, c *contact) error {
		err := read(c, "follow=yes\n"+script+"cat >/dev/null\n[ -z \"$readers\" ] || kill $readers", endless)
		if err != nil && ctx.Err() == nil {
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprintln(stderr, err)
		}

		return nil
	})

	if ctx.Err() != nil {
		return nil
	}

	return errors.New("no machine is left to follow")
}
