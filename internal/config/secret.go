package config

import (
	"net/url"
	"slices"
)

// hidden stands where a secret was.
const hidden = "***"

// MaskURL leaves of an address what tells where it leads: user, path and query may let in whoever knows them.
func MaskURL(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return hidden
	}
	masked := u.Scheme + "://" + u.Host
	if *u != (url.URL{Scheme: u.Scheme, Host: u.Host}) {
		masked += "/" + hidden
	}
	return masked
}

// Masked gives the configuration without what is secret, for others than who can read its file. Passwords and keys are never shown.
func (c *Config) Masked() *Config {
	masked := *c
	masked.Redacted = true
	masked.Drover.Webhooks = slices.Clone(c.Drover.Webhooks)
	for i := range masked.Drover.Webhooks {
		w := &masked.Drover.Webhooks[i]
		w.URL, w.Secret = MaskURL(w.URL), ""
	}
	return &masked
}
