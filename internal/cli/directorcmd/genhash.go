package directorcmd

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/text/units"
)

// newGenhashCommand returns `drover genhash`. Like keepalived's genhash, it prints a page's digest for HTTP_GET and
// SSL_GET checks.
func newGenhashCommand(env *ui.Env) *cobra.Command {
	var server, url, host, version string
	var port uint16
	var mark uint32
	var timeout time.Duration
	var secure, sni, verbose bool
	cmd := &cobra.Command{
		Use:   "genhash",
		Short: "Print the digest of a page, for HTTP_GET and SSL_GET checks",
		Long: `Print the MD5 digest of a page's body, as 32 hexadecimal digits. HTTP_GET and
SSL_GET compare it with the "digest" of a url. The options are those of
keepalived's genhash.

Exit status: 0, 1 if there is no answer (keepalived's genhash gives 0), 2 for
wrong usage.`,
		Example: "  drover genhash -s 198.51.100.11 -p 80 -u /",
		Args:    usage.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if server == "" || port == 0 || url == "" {
				return usage.Errorf("expected -s ADDRESS -p PORT -u URL")
			}
			if timeout < 0 {
				return usage.Errorf("-t %v: expected a positive time", timeout)
			}

			addr, err := netip.ParseAddr(server)
			if err != nil {
				return usage.Errorf("-s %q: expected an IP address", server)
			}

			c := checker.Check{
				Kind:     checker.KindHTTP,
				Endpoint: checker.Endpoint{Addr: netip.AddrPortFrom(addr, port), Mark: mark},
				Timing:   checker.Timing{Timeout: timeout},
				HTTP: &checker.HTTP{
					Version:     checker.Version(strings.ToUpper(version)),
					VirtualHost: host,
					SNI:         sni,
				},
			}

			switch c.HTTP.Version {
			case checker.HTTP10, checker.HTTP10C, checker.HTTP11:
			default:
				return usage.Errorf("-P %q: expected 1.0, 1.0C or 1.1", version)
			}

			if secure {
				c.Kind = checker.KindSSL
			}

			return genhash(cmd.Context(), env, &c, url, verbose)
		},
	}

	flags := cmd.Flags()
	flags.StringVarP(&server, "server", "s", "", "address of the server")
	flags.Uint16VarP(&port, "port", "p", 0, "port of the server")
	flags.StringVarP(&url, "url", "u", "", "path of the page")
	flags.BoolVarP(&secure, "use-ssl", "S", false, "by TLS")
	flags.BoolVarP(&sni, "use-sni", "I", false, "also send the virtual host's name in TLS (SNI)")
	flags.StringVarP(&host, "use-virtualhost", "V", "", "the virtual host")
	flags.StringVarP(&version, "protocol", "P", "1.0", "HTTP version: 1.0, 1.0C or 1.1")
	flags.Uint32VarP(&mark, "fwmark", "m", 0, "firewall mark of the packets")
	flags.VarP(units.Duration(&timeout, 5*time.Second), "timeout", "t", "time limit for each step")
	flags.BoolVarP(&verbose, "verbose", "v", false, "also print the HTTP status and the time taken")

	return cmd
}

func genhash(ctx context.Context, env *ui.Env, c *checker.Check, url string, verbose bool) error {
	begin := time.Now()
	status, digest, err := c.Page(ctx, checker.URL{Path: url})
	if err != nil {
		return fmt.Errorf("%s: %w", c.Addr, err)
	}

	if verbose {
		fmt.Fprintf(env.Stdout, "HTTP status %d of %s after %v\n",
			status, url, time.Since(begin).Round(time.Microsecond))
	}

	fmt.Fprintln(env.Stdout, digest)
	return nil
}
