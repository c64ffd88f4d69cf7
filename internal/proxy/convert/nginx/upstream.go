package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// An upstream is an upstream block.
type upstream struct{ model.Pool }

// A poolKey has what nginx sets in a location and Drover in a pool. Locations with equal keys share a pool.
type poolKey struct {
	target          string
	tls, grpc       bool
	verify, sni     bool
	tlsName, caFile string
	connect         time.Duration
	retryOn         string // the statuses, or "off"
	tries           int
}

func (im *importer) readUpstream(block *directive) {
	u := &upstream{proxyconf.NewPool(block.arg(0))}
	u.At = block.At()
	im.upstreams[strings.ToLower(block.arg(0))] = u
	block.Translate()
	for _, d := range block.block {
		if ignored(d.name) != "" || d.name == "keepalive_timeout" {
			d.Ignore(cmp.Or(ignored(d.name), tuning))
		} else if err := u.set(d); err != nil {
			d.Refuse("%v", err)
		} else {
			d.Translate()
		}
	}
}

func (u *upstream) set(d *directive) error {
	switch key := d.arg(0); {
	case d.name == "server":
		return u.addServer(d)
	case d.name == "least_conn":
		u.Scheduler = model.LeastActive
	case d.name == "random":
		u.Scheduler = model.Random
	case d.name == "ip_hash" || d.name == "hash" && (key == "$remote_addr" || key == "$binary_remote_addr"):
		u.Scheduler, u.HashOn = model.ConsistentHash, model.HashKey{On: model.Source}
	case d.name != "hash":
		return errUnknown
	case key == "$request_uri":
		u.Scheduler, u.HashOn = model.ConsistentHash, model.HashKey{On: model.Query}
	case key == "$uri":
		u.Scheduler, u.HashOn = model.ConsistentHash, model.HashKey{On: model.Path}
	case variable.FindString(key) == key && strings.HasPrefix(key, "$cookie_"):
		u.Scheduler, u.HashOn = model.ConsistentHash, model.HashKey{On: model.Cookie, Name: key[len("$cookie_"):]}
	case variable.FindString(key) == key && strings.HasPrefix(key, "$http_"):
		u.Scheduler, u.HashOn = model.ConsistentHash, model.HashKey{On: model.Header, Name: strings.ReplaceAll(key[len("$http_"):], "_", "-")}
	default:
		return fmt.Errorf("the proxy can't hash %q", key)
	}
	return nil
}

func newServer(address string, defaultPort uint16) (model.Server, error) {
	host, port, err := convert.SplitAddress(address)
	if err != nil || host == "" || host == "*" {
		return model.Server{}, fmt.Errorf("%q: expected HOST:PORT", address)
	}
	return proxyconf.NewServer(host, cmp.Or(port, defaultPort)), nil
}

func (u *upstream) addServer(d *directive) error {
	s, err := newServer(d.arg(0), 80)
	for i := 1; i < len(d.args) && err == nil; i++ {
		switch key, value, _ := strings.Cut(d.args[i], "="); key {
		case "weight":
			s.Weight, err = number(value, 1, 65535)
		case "max_conns":
			s.MaxConn, err = number(value, 0, 1_000_000)
		case "backup":
			s.Backup = true
		case "max_fails", "fail_timeout":
			_, err = duration(value)
			d.Note("Drover avoids a failing server by its own timing")
		case "resolve", "down":
		default:
			err = fmt.Errorf("the proxy has nothing like %q", key)
		}
	}
	if err == nil && slices.ContainsFunc(u.Servers, func(have model.Server) bool { return have.Host == s.Host && have.Port == s.Port }) {
		err = errors.New("the upstream has this server twice: add up the weights")
	}
	if slices.Contains(d.args, "down") {
		s.Weight = 0
	}
	if err == nil {
		u.Servers = append(u.Servers, s)
	}
	return err
}

// setPool applies a directive that belongs to the pool.
func (im *importer) setPool(k *poolKey, d *directive) (err error) {
	switch value := d.arg(0); d.name {
	case "proxy_connect_timeout", "grpc_connect_timeout":
		k.connect, err = duration(value)
	case "proxy_next_upstream":
		k.retryOn = ""
		for _, arg := range d.args {
			if status, ok := strings.CutPrefix(arg, "http_"); ok || arg == "off" {
				k.retryOn += " " + status
			} else if arg == "non_idempotent" {
				d.Refuse("Drover never repeats a POST that may have arrived")
			}
		}
	case "proxy_next_upstream_tries":
		k.tries, err = number(value, 0, 100)
	case "proxy_ssl_verify":
		k.verify = value == "on"
	case "proxy_ssl_server_name":
		k.sni = value == "on"
	case "proxy_ssl_trusted_certificate":
		k.caFile = im.path(value)
	case "proxy_ssl_name":
		if k.tlsName = value; strings.Contains(value, "$") {
			err = errors.New("expected a name without variables")
		}
	default:
		err = errUnknown
	}
	return err
}

// pool returns the name of the pool for a key, and adds the pool at its first use.
func (im *importer) pool(k poolKey) (string, error) {
	k.sni = k.sni && k.tls
	if name, ok := im.pools[k]; ok {
		return name, nil
	}
	p, name := proxyconf.NewPool(k.target), k.target
	u := im.upstreams[strings.ToLower(k.target)]
	if u != nil {
		if p = u.Pool; len(p.Servers) == 0 {
			return "", errors.New("the upstream has no server that Drover can use")
		}
	} else {
		port := uint16(80)
		if k.tls {
			port = 443
		}
		s, err := newServer(k.target, port)
		if err != nil {
			return "", err
		}
		p.Servers, name = []model.Server{s}, s.Host
	}
	if k.tls {
		p.TLS = &model.ServerTLS{Insecure: !k.verify, Name: k.tlsName}
		if k.verify {
			p.TLS.Name, p.TLS.CAFile = cmp.Or(k.tlsName, name), k.caFile
		} else if k.sni && u != nil {
			p.TLS.Name = cmp.Or(k.tlsName, name)
		}
	}
	if k.grpc {
		p.Protocol = model.HTTP2
	}
	p.ConnectTimeout = cmp.Or(k.connect, p.ConnectTimeout)
	if k.tries > 0 {
		p.Retries = k.tries - 1
	}
	for word := range strings.FieldsSeq(k.retryOn) {
		if status, err := number(word, 400, 599); err == nil {
			p.RetryOn = append(p.RetryOn, status)
		} else {
			p.Retries = 0
		}
	}
	im.pools[k] = im.AddPool(p)
	return im.pools[k], nil
}
