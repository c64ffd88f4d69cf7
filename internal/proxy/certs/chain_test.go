package certs

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestChains(t *testing.T) {
	pairs := map[string]*tls.Certificate{}
	texts := map[string]string{}
	keys := map[string]string{}
	for _, name := range []string{"root/", "upper/root", "lower/upper", "leaf/lower", "other/root"} {
		label, issuer, _ := strings.Cut(name, "/")
		texts[label], keys[label] = sample{label: label, issuer: pairs[issuer]}.parts()
		pairs[label] = must.Get(parsePair("", texts[label], "", keys[label]))
	}

	roots := x509.NewCertPool()
	roots.AddCert(pairs["root"].Leaf)

	const lacks = "the issuer %q is neither in the chain nor a root of this machine: append its certificate"
	for _, row := range []struct{ order, fault, gap string }{
		{"leaf lower upper", "", ""},
		{"leaf upper other lower", "", ""},
		{"root other", "", ""},
		{"leaf", "", fmt.Sprintf(lacks, "lower")},
		{"leaf lower root", "", fmt.Sprintf(lacks, "upper")},
		{"leaf other", `the intermediate "other" has not issued the first certificate: expected "lower"`, fmt.Sprintf(lacks, "lower")},
	} {
		var all chain
		for label := range strings.FieldsSeq(row.order) {
			all = append(all, pairs[label].Leaf)
		}
		expect(t, row.order+": fault", all.fault(time.Now()), row.fault)
		expect(t, row.order+": gap", all.gap(roots), row.gap)
	}

	leaf, lower := pairs["leaf"].Leaf, pairs["lower"].Leaf
	expect(t, "later", chain{leaf, lower}.fault(time.Now().Add(91*day)), `the intermediate "lower" expired on `+Date(lower.NotAfter))
	leaf.Extensions = []pkix.Extension{{Id: transparencyLogs}}
	expect(t, "from a public authority", chain{leaf}.fault(time.Now()), `the chain lacks the intermediate "lower"`)

	_, err := parsePair("f", texts["lower"]+texts["leaf"], "k", keys["leaf"])
	expectError(t, "reversed", err, "f: the chain is in the wrong order: certificate 2")

	for rest, want := range map[string]string{"": "1 false", texts["other"]: "1 true", texts["lower"] + texts["upper"] + texts["root"]: "0 false"} {
		file := write(t, filepath.Join(t.TempDir(), "site.pem"), keys["leaf"]+texts["leaf"]+rest)
		m := manager(t, "", &model.Config{Sites: []model.Site{site("a.example", model.Certificate{File: file})}})
		expect(t, "warnings, and a fault in the status", fmt.Sprint(len(m.config.Load().ChainWarnings(time.Now())), m.first().ChainError != ""), want)
	}
}
