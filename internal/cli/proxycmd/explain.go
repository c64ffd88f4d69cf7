package proxycmd

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/cli/conffile"
	"github.com/drover-lvs/drover/internal/cli/exit"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/usage"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/explain"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// explainedRequest holds the flags that describe a request.
type explainedRequest struct {
	method, client, listen string
	headers                []string
}

func newExplainCommand(env *ui.Env) *cobra.Command {
	var file, id string
	var flags explainedRequest
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "explain URL",
		Short: "Show which site, rule, pool and guards a request gets, and why",
		Long: `Show which site and rule a request gets, who answers it, and which guards apply.
It reads the file, sends nothing, and needs no running proxy. Without --client,
it shows the networks that a guard admits, but does not judge by them.

Exit status: 0 if the request is explained, even if the proxy refuses it; 4 if
the file can't be read, 5 if it has errors.`,
		Example: `  drover proxy explain https://www.example.com/wp-admin/ --client 198.51.100.7
  drover proxy explain -X POST -H 'Cookie: beta=1' www.example.com/cart`,
		Args: usage.ExactArgs("URL", 1),
		RunE: func(_ *cobra.Command, args []string) error {
			request, err := flags.request(args[0])
			if err != nil {
				return usage.Errorf("%v", err)
			}

			c, warnings, err := proxyconf.Load(file, syntax.Options{ID: id})
			if errors.Is(err, proxyconf.ErrInvalid) {
				return &exit.Error{Status: config.StatusFindings, Err: err}
			} else if err != nil {
				return &exit.Error{Status: config.StatusUnreadable, Err: err}
			}

			printWarnings(env, warningLines(warnings))

			report, err := explain.Request(c, request)
			if err != nil {
				return usage.Errorf("%v", err)
			}

			if asJSON {
				return ui.WriteJSON(env.Stdout, report)
			}

			return report.WriteText(env.Stdout)
		},
	}

	conffile.AddFlags(cmd, &file, &id)
	cmd.Flags().StringVarP(&flags.method, "method", "X", http.MethodGet, "the request's method")
	cmd.Flags().StringArrayVarP(&flags.headers, "header", "H", nil, "a header, as `'NAME: VALUE'`; may be repeated")
	cmd.Flags().StringVar(&flags.client, "client", "", "the client's `ADDRESS`")
	cmd.Flags().StringVar(&flags.listen, "listen", "", "the `[HOST:]PORT` that it arrives at (default: by the URL)")

	return ui.WithJSONFlag(cmd, &asJSON)
}

func (f *explainedRequest) request(url string) (route.Request, error) {
	r, err := route.ParseURL(url)
	if err != nil {
		return r, err
	}

	r.Method = strings.ToUpper(f.method)
	r.Listener = f.listen

	if !httpguts.ValidHeaderFieldName(f.method) {
		return r, fmt.Errorf("--method %q: expected a method, such as POST", f.method)
	}

	for _, line := range f.headers {
		name, value, found := strings.Cut(line, ":")
		value = strings.TrimSpace(value)

		if !found || !httpguts.ValidHeaderFieldName(name) {
			return r, fmt.Errorf("--header %q: expected NAME: VALUE", line)
		} else if strings.EqualFold(name, "Host") {
			return r, errors.New("--header: write the host in the URL, and choose the address with --listen")
		}

		r.Header.Add(http.CanonicalHeaderKey(name), value)
	}

	if f.client != "" {
		a, err := netip.ParseAddr(f.client)
		if err != nil {
			return r, fmt.Errorf("--client %q: expected an IPv4 or IPv6 address", f.client)
		}
		r.Client = netip.AddrPortFrom(a, 0)
	}

	return r, nil
}
