package certs

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
	"github.com/drover-lvs/drover/internal/text/input"
)

// largestFile is the maximum size of a PEM file or a stored record, in bytes.
const largestFile = 1 << 20

// readFile reads a regular file as text. A pipe would block the caller.
func readFile(path string) (string, error) {
	info, err := privsep.Stat(path)
	if err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s: expected a regular file", path)
	}

	text, err := input.ReadText(path, largestFile)
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return "", fmt.Errorf("%s: %w", path, e.Err)
	}

	return text, err
}

// readPair reads a certificate chain and its key. An empty keyFile means that file has both.
func readPair(file, keyFile string) (*tls.Certificate, error) {
	chain, err := readFile(file)
	key := chain
	if err == nil && keyFile != "" {
		key, err = readFile(keyFile)
	}
	if err != nil {
		return nil, err
	}

	return parsePair(file, string(input.PlainKeys(chain)), cmp.Or(keyFile, file), string(input.PlainKeys(key)))
}

// parsePair parses PEM texts. Its errors begin with the name of the text that is wrong, and never quote a key.
func parsePair(chainName, chain, keyName, key string) (*tls.Certificate, error) {
	all, err := parseChain(chain)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", chainName, err)
	}

	switch {
	case strings.Contains(key, "ENCRYPTED PRIVATE KEY-----") || strings.Contains(key, "Proc-Type: 4,ENCRYPTED"):
		return nil, fmt.Errorf(`%s: the key has a passphrase: remove it with "openssl pkey"`, keyName)
	case !strings.Contains(key, "PRIVATE KEY-----"):
		return nil, fmt.Errorf("%s: it has no private key: expected the key in PEM, in this file or a second one", keyName)
	}

	pair, err := tls.X509KeyPair([]byte(chain), []byte(key))
	switch {
	case err == nil:
		return &pair, nil

	case strings.Contains(err.Error(), "does not match"): // crypto/tls has no error value for it
		for i, c := range all {
			if _, err := tls.X509KeyPair(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}), []byte(key)); err == nil {
				return nil, fmt.Errorf("%s: the chain is in the wrong order: certificate %d belongs to the key, so put it first",
					chainName, i+1)
			}
		}

		return nil, fmt.Errorf("%s: the key does not belong to the first certificate in %s", keyName, chainName)
	}

	return nil, fmt.Errorf("%s: the key is damaged, or is not RSA, ECDSA or Ed25519", keyName)
}

// parseChain returns the certificates in a PEM text. It refuses a text that is cut off, which crypto/tls would accept.
func parseChain(text string) (chain []*x509.Certificate, err error) {
	blocks := 0
	for block, rest := pem.Decode([]byte(text)); block != nil; block, rest = pem.Decode(rest) {
		blocks++
		if block.Type != "CERTIFICATE" {
			continue
		}

		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d is damaged: %w", len(chain)+1, err)
		}

		chain = append(chain, c)
	}

	switch {
	case blocks < strings.Count(text, "-----BEGIN"):
		return nil, errors.New("a PEM block is cut off or damaged")
	case len(chain) == 0:
		return nil, errors.New("it has no certificate: expected PEM, with -----BEGIN CERTIFICATE-----")
	}

	return chain, nil
}

// encodePair returns a chain and its key as one PEM text.
func encodePair(chain [][]byte, key *ecdsa.PrivateKey) (string, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	var text []byte
	for _, c := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c})...)
	}
	return string(text) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})), err
}

// namesOf returns the host names and addresses that a certificate is for. Browsers ignore the common name.
func namesOf(c *x509.Certificate) []string {
	names := make([]string, 0, len(c.DNSNames)+len(c.IPAddresses))
	for _, name := range c.DNSNames {
		names = append(names, strings.ToLower(name))
	}

	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}

	return names
}

// wildcardFor returns the wildcard name that covers a host name.
func wildcardFor(name string) string {
	_, parent, _ := strings.Cut(name, ".")
	return "*." + parent
}

func validAt(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

func lifetime(c *x509.Certificate) time.Duration { return c.NotAfter.Sub(c.NotBefore) }

// renewalTime returns when a third of the certificate's lifetime is left.
func renewalTime(c *x509.Certificate) time.Time { return c.NotAfter.Add(-lifetime(c) / 3) }
