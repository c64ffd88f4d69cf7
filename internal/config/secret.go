package config

import (
	"net/url"
	"slices"
)

// hidden replaces a secret in output.
const hidden = "***"

// MaskURL reduces a URL to its scheme and host. The user, path and query may hold credentials.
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

// Masked returns a copy of the configuration without secrets, for users who may not read the file. Passwords and keys
// are never shown in any case.
func (c *Config) Masked() *Config {
	masked := *c
	masked.Redacted = true
	masked.Drover.Webhooks = slices.Clone(c.Drover.Webhooks)
	for i := range masked.Drover.Webhooks {
		w := &masked.Drover.Webhooks[i]
		w.URL = MaskURL(w.URL)
		w.Secret = ""
	}

	return &masked
}
