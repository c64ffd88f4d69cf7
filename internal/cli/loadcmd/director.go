package loadcmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/daemon/usage"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/director/api"
	"github.com/drover-lvs/drover/internal/load/site"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/input"
)

// directorFlags holds the options that tell `drover load` which director to read.
type directorFlags struct {
	where, tokenFile, caFile, service string

	director site.Director // set by finish
}

func (f *directorFlags) addTo(flags *pflag.FlagSet) {
	flags.StringVar(&f.where, "director", "", "read this director: its console's `URL`, or the path of its socket")
	flags.StringVar(&f.tokenFile, "token-file", "", "`file` with a token of that console")
	flags.StringVar(&f.caFile, "director-cacert", "", "`file` with that console's ca.pem")
	flags.StringVar(&f.service, "service", "",
		"the director's `service`, such as mark/1 (default: the one at the URL's address)")
}

func (f *directorFlags) finish() error {
	if f.service != "" {
		if _, err := lvs.ParseServiceKey(f.service); err != nil {
			return fmt.Errorf("--service: %w", err)
		}
	}

	u, err := url.Parse(f.where)
	switch console := err == nil && u.Scheme == "https" && u.Host != "" && u.User == nil; {
	case console && f.tokenFile == "":
		return errors.New("--director needs --token-file: create a token in the console")
	case console:
		// The URL may have been copied from a browser.
		u.RawQuery = ""
		u.ForceQuery = false
		u.Fragment = ""
		return f.useConsole(u.String())
	case f.where != "" && (!strings.Contains(f.where, "/") || strings.Contains(f.where, "://")):
		return errors.New(`--director: expected https://HOST:PORT, or the path from "drover api socket"`)
	case f.tokenFile != "" || f.caFile != "":
		return errors.New("--token-file and --director-cacert need --director https://HOST:PORT")
	case f.where != "":
		f.director = site.AtSocket(f.where)
	default:
		f.director = localDirector{}
	}

	return nil
}

func (f *directorFlags) useConsole(base string) error {
	token, err := input.ReadToken(f.tokenFile)
	if err != nil {
		return fmt.Errorf("--token-file: %w", err)
	}
	if token == "" {
		return fmt.Errorf("--token-file: %s is empty: expected a token from the console", f.tokenFile)
	}

	config, err := trusting(f.caFile)
	if err != nil {
		return fmt.Errorf("--director-cacert: %w", err)
	}

	// A file that was written for curl -H @FILE works too.
	f.director = site.AtConsole(base, strings.TrimPrefix(token, "Authorization: Bearer "), config)
	return nil
}

// watch returns a watcher for tests of the address. It fails if the user has named a director or a
// service that can't be read. Most machines are no director, so the local one may be missing.
func (f *directorFlags) watch(ctx context.Context, address netip.AddrPort) (*site.Watcher, error) {
	var meter usage.Meter
	w := &site.Watcher{Director: f.director, Service: f.service, Generator: func() *status.Usage {
		u, _ := meter.Read(nil) // the report says that the load is unknown
		return u
	}}

	err := w.Start(ctx, address)
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case err == nil:
	case untrusted:
		return nil, fmt.Errorf("read the director: %w\nPass the console's ca.pem with --director-cacert", err)
	case f.where != "" || f.service != "":
		return nil, fmt.Errorf("read the director: %w", err)
	default:
		w.Director = nil
	}

	return w, nil
}

// localDirector reads this machine's director. Services that ipvsadm has set up need no running director.
type localDirector struct{}

func (localDirector) Status(ctx context.Context) (*status.Snapshot, error) {
	return local.DirectorStatus(ctx)
}

func (localDirector) Services(ctx context.Context, f rules.ServiceFilter) ([]rules.Service, error) {
	client, _ := local.Director() // without one, the data path reports any error
	return api.ListServices.Call(ctx, &api.DataPath{Director: client, Warn: func(string) {}}, f)
}
