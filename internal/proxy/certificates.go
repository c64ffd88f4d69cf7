package proxy

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// certificates holds the certificates of one configuration.
type certificates struct {
	table      *route.Table
	bySite     [][]*tls.Certificate
	byListener map[string][]*tls.Certificate // of the listener's first site, for clients that name no site
}

// loadCertificates reads the certificate files of all sites.
func loadCertificates(c *model.Config, table *route.Table) (*certificates, error) {
	all := &certificates{table: table, bySite: make([][]*tls.Certificate, len(c.Sites)), byListener: map[string][]*tls.Certificate{}}
	loaded := map[model.Certificate]*tls.Certificate{}
	for i := range c.Sites {
		site := &c.Sites[i]
		for _, files := range site.Certificates {
			if files.Auto {
				return nil, fmt.Errorf("%s: certificate auto: expected a certificate file and a key file", position(site))
			}
			if loaded[files] == nil {
				pair, err := tls.LoadX509KeyPair(files.File, cmp.Or(files.KeyFile, files.File))
				if err != nil {
					return nil, fmt.Errorf("%s: certificate %s: %w", position(site), files.File, AdviseOnAccess(err))
				}
				loaded[files] = &pair
			}
			all.bySite[i] = append(all.bySite[i], loaded[files])
		}
		for _, l := range site.Listen {
			if all.byListener[l.Address] == nil {
				all.byListener[l.Address] = all.bySite[i]
			}
		}
	}
	return all, nil
}

// choose returns the certificate for a client: the first of its site's that it supports, or else the first.
func (c *certificates) choose(listener string, hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	candidates := c.byListener[listener]
	if site := c.table.Site(listener, hello.ServerName); site != nil && c.bySite[site.Index] != nil {
		candidates = c.bySite[site.Index]
	}
	if len(candidates) == 0 {
		return nil, errors.New("the listener has no certificate")
	}
	for _, candidate := range candidates {
		if len(candidates) == 1 || hello.SupportsCertificate(candidate) == nil {
			return candidate, nil
		}
	}
	return candidates[0], nil
}
