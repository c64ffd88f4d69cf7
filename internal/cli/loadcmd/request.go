package loadcmd

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/input"
)

// requestFlags holds the options of `drover load` that shape the request. They follow curl's.
type requestFlags struct {
	headers, data         []string
	host, resolve, caFile string
	insecure              bool

	connectTo, port string // set by apply
}

func (f *requestFlags) addTo(flags *pflag.FlagSet, o *load.Options) {
	flags.StringVarP(&o.Method, "method", "X", "", "HTTP `method` (default GET; with --data, POST)")
	flags.StringArrayVarP(&f.headers, "header", "H", nil, "add a `header`, as in 'Cookie: a=1'; may be repeated")
	flags.StringArrayVar(&f.data, "data", nil, "send this `body`, or with @FILE that file; may be repeated")
	flags.StringVar(&f.host, "host", "", "`name` for the Host header and for TLS")
	flags.StringVar(&f.resolve, "resolve", "", "connect to this `address`; also as HOST:PORT:ADDRESS")
	flags.StringVar(&f.caFile, "cacert", "", "trust the certificates in this `file`")
	flags.BoolVar(&f.insecure, "insecure", false, "don't verify the site's certificate")
}

// apply completes the request in o.
func (f *requestFlags) apply(o *load.Options, stdin io.Reader) error {
	u, err := load.ParseURL(o.URL)
	if err != nil {
		return err
	}

	if f.connectTo, err = f.hostToReach(u); err != nil {
		return err
	}

	f.port = load.Port(u)
	o.Header = http.Header{}
	for i, header := range f.headers {
		name, value, found := strings.Cut(header, ":")
		if !found { // it may be a secret, so it is not quoted
			return fmt.Errorf("--header number %d: expected 'NAME: VALUE'", i+1)
		}
		o.Header.Add(name, strings.TrimSpace(value))
	}

	if f.host != "" {
		o.Header.Set("Host", f.host)
	}

	byDefault := func(name, value string) {
		if o.Header.Values(name) == nil {
			o.Header.Set(name, value)
		}
	}

	byDefault("Accept", "*/*") // some firewalls reject a request without it
	byDefault("User-Agent", "drover-load/"+version.Release)

	if len(f.data) > 0 {
		byDefault("Content-Type", formType)
		if o.Body, err = f.body(stdin, strings.HasPrefix(o.Header.Get("Content-Type"), formType)); err != nil {
			return fmt.Errorf("--data: %w", err)
		}
		o.Method = cmp.Or(o.Method, http.MethodPost)
	}

	o.Method = cmp.Or(o.Method, http.MethodGet)
	if o.TLS, err = trusting(f.caFile); err != nil {
		return fmt.Errorf("--cacert: %w", err)
	}

	o.TLS.InsecureSkipVerify = f.insecure
	o.TLS.ServerName = (&url.URL{Host: o.Header.Get("Host")}).Hostname()
	return nil
}

// hostToReach returns the address of --resolve, or else the URL's host. curl ignores a --resolve
// for another host or port. Here that is an error, because the load would hit a site that the user
// did not mean.
func (f *requestFlags) hostToReach(u *url.URL) (string, error) {
	if f.resolve == "" {
		if _, err := netip.ParseAddr(u.Hostname()); err == nil {
			return u.Hostname(), nil
		}
		return route.ASCIIHost(u.Hostname()), nil
	}

	prefix := net.JoinHostPort(strings.ToLower(u.Hostname()), load.Port(u)) + ":"
	address, err := netip.ParseAddr(strings.Trim(strings.TrimPrefix(strings.ToLower(f.resolve), prefix), "[]"))
	if err != nil {
		return "", fmt.Errorf("--resolve %q: expected ADDRESS or %sADDRESS", f.resolve, prefix)
	}

	return address.String(), nil
}

// trusting returns a TLS configuration that trusts the certificates in a file, or the system's certificates if file is
// "".
func trusting(file string) (*tls.Config, error) {
	if file == "" {
		return &tls.Config{}, nil
	}

	text, err := input.ReadKeys(file)
	if err != nil {
		return nil, err
	}

	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s: expected certificates in PEM form", file)
	}

	return &tls.Config{RootCAs: pool}, nil
}
