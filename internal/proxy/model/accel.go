package model

import "slices"

// The headers by which a server steers the proxy, as it would steer nginx.
const (
	AccelRedirect  = "X-Accel-Redirect"
	AccelExpires   = "X-Accel-Expires"
	AccelLimitRate = "X-Accel-Limit-Rate"
	AccelBuffering = "X-Accel-Buffering"
	AccelCharset   = "X-Accel-Charset"
)

// AccelHeaders lists these headers.
var AccelHeaders = []string{AccelRedirect, AccelExpires, AccelLimitRate, AccelBuffering, AccelCharset}

// Obeys reports whether the proxy acts on one of AccelHeaders.
func (a *Actions) Obeys(header string) bool {
	return a.AccelRedirect != nil && *a.AccelRedirect && !slices.Contains(a.AccelIgnore, header)
}
