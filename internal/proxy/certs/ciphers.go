package certs

import (
	"crypto/tls"
	"slices"
)

// http2Ciphers are the cipher suites of TLS 1.2 that Go has and HTTP/2 allows (RFC 9113, Section 9.2.2).
// Go prefers them to all others.
var http2Ciphers = []uint16{
	tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
	tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
}

// fallBackToHTTP1 makes c choose HTTP/1.1 for a client whose cipher HTTP/2 prohibits. A client that
// offers only HTTP/2 keeps it, because it would otherwise not be served at all.
func fallBackToHTTP1(c *tls.Config) {
	http1 := c.Clone()
	http1.NextProtos = []string{"http/1.1"}

	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		offersBoth := slices.Contains(hello.SupportedProtos, "h2") && slices.Contains(hello.SupportedProtos, "http/1.1")
		if offersBoth && getsProhibitedCipher(c, hello) {
			return http1, nil
		}
		return nil, nil
	}
}

func getsProhibitedCipher(c *tls.Config, hello *tls.ClientHelloInfo) bool {
	if slices.Contains(hello.SupportedVersions, tls.VersionTLS13) {
		return false
	}

	// The certificate's key decides which of the client's suites can be used.
	certificate, err := c.GetCertificate(hello)
	if err != nil {
		return false // the handshake fails with the same error
	}

	isProhibited := func(suite uint16) bool { return !slices.Contains(http2Ciphers, suite) }
	strict := *hello
	strict.ServerName = "" // so that SupportsCertificate only judges the algorithms
	strict.CipherSuites = slices.DeleteFunc(slices.Clone(hello.CipherSuites), isProhibited)

	return strict.SupportsCertificate(certificate) != nil
}
