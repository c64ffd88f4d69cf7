package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
)

// An upstream is an upstream block. Its Passive and Reuse hold only where a location lets them.
type upstream struct {
	model.Pool
	hash *directive // if its key needs a template, which only a location can expand
}

func (im *importer) readUpstream(block *directive) {
	u := &upstream{Pool: proxyconf.NewPool(block.arg(0))}
	u.At = block.At()
	u.Reuse.IdleTimeout = time.Minute
	im.upstreams[strings.ToLower(block.arg(0))] = u
	block.Translate()

	for _, d := range block.block {
		if d.name == "zone" {
			d.Ignore(ownProcess)
		} else if err := u.set(d); err != nil {
			d.Refuse("%v", err)
		} else {
			d.Translate()
		}
	}

	if len(u.Servers) < 2 || u.Passive.Failures == 0 || u.Passive.Time == 0 { // nginx never avoids a single server
		u.Passive = nil
	}
}

func (u *upstream) set(d *directive) (err error) {
	value := d.arg(0)
	switch d.name {
	case "server":
		err = u.addServer(d)

	case "least_conn":
		u.Scheduler = model.LeastActive

	case "random":
		u.Scheduler = model.Random
		if value == "two" {
			u.Scheduler = model.LeastActive
			d.Note("Drover compares all servers, not two")
		}

	case "ip_hash", "hash":
		u.Scheduler = model.ConsistentHash
		u.HashOn = hashKey(cmp.Or(value, "$remote_addr"))
		u.hash = nil
		if u.HashOn.On == "" {
			u.HashOn.On = model.Source
			u.hash = d
		}

		d.Note("Drover has another hash function, so clients move once")

	case "keepalive":
		u.Reuse.MaxIdle, err = number(value, 0, 65536)

	case "keepalive_requests":
		u.Reuse.MaxRequests, err = number(value, 0, 1<<30)

	case "keepalive_timeout":
		u.Reuse.IdleTimeout = d.time()

	case "keepalive_time":
		d.Note("Drover keeps a busy connection for any time")

	case "resolver", "resolver_timeout":
		d.Note(ownResolver)

	default:
		err = errUnknown
	}

	return err
}

// hashKey returns the zero key for one that needs a template.
func hashKey(key string) model.HashKey {
	alone := variable.FindString(key) == key
	switch {
	case key == "$remote_addr" || key == "$binary_remote_addr":
		return model.HashKey{On: model.Source}
	case key == "$request_uri":
		return model.HashKey{On: model.Query}
	case key == "$uri":
		return model.HashKey{On: model.Path}
	case alone && strings.HasPrefix(key, "$cookie_"):
		return model.HashKey{On: model.Cookie, Name: key[len("$cookie_"):]}
	case alone && strings.HasPrefix(key, "$http_"):
		return model.HashKey{On: model.Header, Name: strings.ReplaceAll(key[len("$http_"):], "_", "-")}
	}

	return model.HashKey{}
}

// pool is the importer's, with the upstream's hash key as the scope has it.
func (s *scope) pool(k poolKey) (string, error) {
	if u := s.upstreams[strings.ToLower(k.target)]; u != nil && u.hash != nil {
		if key, err := s.template(u.hash.arg(0)); err != nil {
			u.hash.Refuse("%v", err)
		} else {
			k.hash = key
		}
	}

	return s.importer.pool(k)
}

func newServer(address string, defaultPort uint16) (model.Server, error) {
	if socket, ok := strings.CutPrefix(address, "unix:"); ok && path.IsAbs(socket) {
		return model.Server{Socket: path.Clean(socket), Weight: 1}, nil
	}

	host, port, err := convert.SplitAddress(address)
	port = cmp.Or(port, defaultPort)
	if err != nil || host == "" || host == "*" || port == 0 {
		return model.Server{}, fmt.Errorf("%q: expected HOST:PORT or unix:/PATH", address)
	}

	return proxyconf.NewServer(host, port), nil
}

func (u *upstream) addServer(d *directive) error {
	s, err := newServer(d.arg(0), 80)
	passive := model.Passive{Failures: 1, Time: 10 * time.Second}
	for i := 1; i < len(d.args) && err == nil; i++ {
		switch key, value, _ := strings.Cut(d.args[i], "="); key {
		case "weight":
			s.Weight, err = number(value, 1, 65535)
		case "max_conns":
			s.MaxConn, err = number(value, 0, 1_000_000)
			d.Note("a request waits if all servers are full")
		case "backup":
			s.Backup = true
		case "max_fails":
			passive.Failures, err = number(value, 0, 1_000_000)
		case "fail_timeout":
			passive.Time, err = duration(value)
			passive.Time = min(passive.Time, 24*time.Hour)
		case "resolve", "down":
		default:
			err = fmt.Errorf("the proxy has nothing like %q", key)
		}
	}

	if err != nil {
		return err
	}

	if u.Passive == nil {
		u.Passive = &passive
	} else if passive.Failures != u.Passive.Failures || passive.Time != u.Passive.Time {
		d.Note("the first server's max_fails and fail_timeout count for all")
	}

	if slices.Contains(d.args, "down") {
		s.Weight = 0
	}

	return u.add(s)
}

// add adds a server, or its weight if the upstream has it already.
func (u *upstream) add(s model.Server) error {
	i := slices.IndexFunc(u.Servers, func(have model.Server) bool {
		return have.Host == s.Host && have.Port == s.Port && have.Socket == s.Socket
	})
	switch {
	case i < 0:
		u.Servers = append(u.Servers, s)
	case u.Servers[i].Backup != s.Backup || s.MaxConn != 0 || u.Servers[i].Weight+s.Weight > 65535:
		return errors.New("the upstream has this server twice: remove one")
	default:
		u.Servers[i].Weight += s.Weight
	}

	return nil
}
