package certs

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/crypto/acme"
)

// The types of challenges: RFC 8555, Section 8.3, and RFC 8737.
const (
	byHTTP = "http-01"
	byTLS  = "tls-alpn-01"
)

// orderByACME orders a certificate with a new key, and returns both in PEM (RFC 8555, Section 7.4).
func (m *Manager) orderByACME(ctx context.Context, c *Config, a *auto) (pem string, err error) {
	client, err := c.authority.account(ctx, m.store)
	if err != nil {
		return "", err
	}

	order, err := client.AuthorizeOrder(ctx, acme.DomainIDs(a.name))
	if err != nil {
		c.authority.forgetAccount(err)
		return "", err
	}

	for _, url := range order.AuthzURLs {
		if err := m.authorize(ctx, c, a, client, url); err != nil {
			return "", err
		}
	}

	if _, err := client.WaitOrder(ctx, order.URI); err != nil {
		return "", err
	}

	key, err := newKey()
	if err != nil {
		return "", err
	}

	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{a.name}}, key)
	if err != nil {
		return "", err
	}

	chain, err := finalize(ctx, client, order, request)
	if err != nil {
		return "", err
	}

	return encodePair(chain, key)
}

// finalize sends the certificate request, and returns the chain.
func finalize(ctx context.Context, client *acme.Client, order *acme.Order, request []byte) ([][]byte, error) {
	chain, _, err := client.CreateOrderCert(ctx, order.FinalizeURL, request, true)
	if _, refused := errors.AsType[*acme.Error](err); err == nil || refused {
		return chain, err
	}

	// The certificate may be issued all the same. The library polls the response's Location, which
	// a server need not send.
	done, waitErr := client.WaitOrder(ctx, order.URI)
	if waitErr != nil {
		return nil, waitErr
	} else if done.CertURL == "" {
		return nil, err
	}

	return client.FetchCert(ctx, done.CertURL, true)
}

// authorize proves to the authority that this node or a peer serves the name.
func (m *Manager) authorize(ctx context.Context, c *Config, a *auto, client *acme.Client, url string) error {
	authorization, err := client.GetAuthorization(ctx, url)
	if err != nil || authorization.Status == acme.StatusValid {
		return err
	}

	for _, kind := range c.challengeTypes(a) {
		i := slices.IndexFunc(authorization.Challenges, func(offered *acme.Challenge) bool {
			return offered.Type == kind
		})
		if i < 0 {
			continue
		}

		answer, err := answerTo(client, authorization.Challenges[i], a.name)
		if err != nil {
			return err
		}

		m.setChallenge(a, answer)
		m.broadcast(ctx, c, peerMessage{Challenges: map[string]challenge{a.name: answer}})

		if _, err := client.Accept(ctx, authorization.Challenges[i]); err != nil {
			return err
		}

		_, err = client.WaitAuthorization(ctx, url)
		return err
	}

	return fmt.Errorf("the authority offers neither %s nor %s", byHTTP, byTLS)
}

// challengeTypes returns the types in the order to try. They take turns after failures, as a
// firewall may block one port.
func (c *Config) challengeTypes(a *auto) []string {
	a.mu.Lock()
	defer a.mu.Unlock()

	f := a.record.failed(c.authority.directory)
	if !c.plain || f.Refused && f.Count%2 == 1 && len(c.sitesAt) > 0 {
		return []string{byTLS, byHTTP}
	}

	return []string{byHTTP, byTLS}
}

func answerTo(client *acme.Client, offered *acme.Challenge, name string) (answer challenge, err error) {
	if offered.Type == byHTTP {
		answer.Token = offered.Token
		answer.Response, err = client.HTTP01ChallengeResponse(offered.Token)
		return answer, err
	}

	pair, err := client.TLSALPN01ChallengeCert(offered.Token, name)
	if err == nil {
		answer.PEM, err = encodePair(pair.Certificate, pair.PrivateKey.(*ecdsa.PrivateKey))
	}

	return answer, err
}
