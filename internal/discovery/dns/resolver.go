package dns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
)

const (
	resolvConf   = "/etc/resolv.conf"
	queryTimeout = 2 * time.Second
	udpSize      = 1232 // fits every IPv6 path
	maxAliases   = 8
	maxLame      = 16 // names without an answer in one round, before the servers count as silent
)

var errSilent = errors.New("no name server gives an answer")

// A resolver makes the queries of one round. Any goroutine may call its methods.
type resolver struct {
	mu      sync.Mutex
	servers []netip.AddrPort // the last that has answered is first; nil once all have been silent
	ttl     time.Duration    // the lowest of the records used
	noTCP   map[netip.AddrPort]bool
	proof   *dns.Msg // a question that got an answer
	lame    int
}

func newResolver(servers []netip.AddrPort, ttl time.Duration) (*resolver, error) {
	if len(servers) > 0 {
		return &resolver{servers: servers, ttl: ttl, noTCP: map[netip.AddrPort]bool{}}, nil
	}

	system, err := dns.ClientConfigFromFile(resolvConf)
	if err != nil {
		return nil, err
	}

	for _, text := range system.Servers {
		if a, err := netip.ParseAddr(text); err == nil {
			servers = append(servers, netip.AddrPortFrom(a, 53))
		}
	}

	if len(servers) == 0 {
		return nil, errors.New(resolvConf + " names no server: add server to the dns block")
	}

	return &resolver{servers: servers, ttl: ttl, noTCP: map[netip.AddrPort]bool{}}, nil
}

// query returns the first reply that answers the question, perhaps with no record. A name that does
// not exist is an error.
func (r *resolver) query(ctx context.Context, name, kind string) (*dns.Msg, error) {
	r.mu.Lock()
	servers := r.servers
	r.mu.Unlock()

	err := fmt.Errorf("%s %s: %w", name, kind, errSilent)
	for i, server := range servers {
		question := new(dns.Msg).SetQuestion(name, dns.StringToType[kind]).SetEdns0(udpSize, false)
		reply, failure := r.exchange(ctx, server, question)
		switch {
		case failure != nil && errors.Is(err, errSilent):
			err = fmt.Errorf("%s %s: %w: %w", name, kind, errSilent, failure)
		case failure != nil:
		case reply.Rcode == dns.RcodeNameError:
			return nil, fmt.Errorf("%s does not exist, says %s", name, server.Addr())
		case reply.Rcode != dns.RcodeSuccess:
			err = fmt.Errorf("%s %s: %s answers %s", name, kind, server.Addr(), dns.RcodeToString[reply.Rcode])
		case len(reply.Answer) == 0 && !reply.Authoritative && !reply.RecursionAvailable:
			err = fmt.Errorf("%s %s: %s refers to other servers: expected a resolver, or a server of the zone",
				name, kind, server.Addr())
		default:
			r.use(slices.Concat(servers[i:], servers[:i]), question)
			return reply, nil
		}
	}

	if errors.Is(err, errSilent) {
		if r.stillAnswers(ctx) {
			return nil, fmt.Errorf("%s %s gets no answer in time", name, kind)
		}
		r.use(nil, nil) // or each of a thousand targets would wait for its timeout
	}

	return nil, err
}

func (r *resolver) use(servers []netip.AddrPort, proof *dns.Msg) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.servers = servers
	r.proof = proof
}

// stillAnswers reports whether a server answers an earlier question again. Then its silence is
// about one name: a resolver may search for a mistyped domain for longer than we wait.
func (r *resolver) stillAnswers(ctx context.Context) bool {
	r.mu.Lock()
	r.lame++
	servers := r.servers
	proof := r.proof
	lame := r.lame
	r.mu.Unlock()

	if proof == nil || lame > maxLame {
		return false
	}

	_, err := r.exchange(ctx, servers[0], proof.Copy())
	return err == nil
}

// exchange asks by UDP. It asks again by TCP unless the reply has at most one record, because
// Consul cuts a list without marking it as truncated. If only UDP brings a whole reply, that one
// counts.
func (r *resolver) exchange(ctx context.Context, server netip.AddrPort, question *dns.Msg) (*dns.Msg, error) {
	byUDP, err := send(ctx, "udp", server, question)

	r.mu.Lock()
	noTCP := r.noTCP[server]
	r.mu.Unlock()
	if err == nil && (len(byUDP.Answer) <= 1 || noTCP) {
		return byUDP, nil
	}

	byTCP, failure := send(ctx, "tcp", server, question)
	if err != nil || failure == nil && byTCP.Rcode == dns.RcodeSuccess {
		return byTCP, failure
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	r.noTCP[server] = true // or each of a thousand targets might wait for its timeout
	return byUDP, nil
}

// send asks once. A truncated reply is an error, because it looks like a shorter list.
func send(ctx context.Context, network string, server netip.AddrPort, question *dns.Msg) (*dns.Msg, error) {
	client := dns.Client{Net: network, Timeout: queryTimeout}
	conn, err := client.DialContext(ctx, server.String())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })() // the library heeds only a deadline

	reply, _, err := client.ExchangeWithConnContext(ctx, question, conn)
	if err == nil && reply.Truncated {
		return nil, errors.New("the reply is too long for DNS")
	}

	return reply, err
}

// answers returns the records of a name, or of the name that it is an alias of.
func (r *resolver) answers(section []dns.RR, name string) (found []dns.RR) {
	for range maxAliases {
		alias := ""
		for _, rr := range section {
			if !strings.EqualFold(rr.Header().Name, name) {
				continue
			}

			r.mu.Lock()
			r.ttl = min(r.ttl, time.Duration(rr.Header().Ttl)*time.Second)
			r.mu.Unlock()

			if cname, ok := rr.(*dns.CNAME); ok {
				alias = cname.Target
			} else {
				found = append(found, rr)
			}
		}

		name = alias
		if alias == "" {
			break
		}
	}

	return found
}

// addresses returns a name's records of the given kinds. It asks for each kind that known, an
// additional section, lacks.
func (r *resolver) addresses(ctx context.Context, name string, kinds []string, known []dns.RR) (all []netip.Addr, _ error) {
	for _, kind := range kinds {
		found := addressesIn(r.answers(known, name), kind)
		if len(found) == 0 {
			reply, err := r.query(ctx, name, kind)
			if err != nil {
				return nil, err
			}
			found = addressesIn(r.answers(reply.Answer, name), kind)
		}

		all = append(all, found...)
	}

	return all, nil
}

func addressesIn(records []dns.RR, kind string) (found []netip.Addr) {
	for _, rr := range records {
		var ip []byte
		if a, ok := rr.(*dns.A); ok && kind == "A" {
			ip = a.A.To4()
		} else if a, ok := rr.(*dns.AAAA); ok && kind == "AAAA" {
			ip = a.AAAA
		}

		if a, ok := netip.AddrFromSlice(ip); ok {
			found = append(found, a)
		}
	}

	return found
}
