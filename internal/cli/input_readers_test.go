package cli

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/datapath/rules"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/lvs/ipvsadm"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/internal/sys/trackfile"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/test/must"
)

func typedReaders(t *testing.T) []typedReader {
	key, certificate := samplePEM(t)
	identity, err := age.GenerateX25519Identity()
	must.NoError(t, err)

	folder := t.TempDir()
	if _, err := trust.MakeKeys(folder); err != nil {
		t.Fatal(err)
	}

	machineKey, err := os.ReadFile(filepath.Join(folder, "director.key"))
	must.NoError(t, err)
	const keepalived = "# don't edit\n$PORT=80\n@one‿$CHECK=‿\\\nHTTP_GET‿{‿\\\nurl‿{‿path‿\"/a b\"‿}‿}\n" +
		"virtual_server‿192.0.2.1‿$PORT‿{\n‿lb_algo‿rr\n‿lb_kind‿DR\n‿protocol‿TCP\n@one‿virtualhost‿^www\n" +
		"~SEQ(N,‿11,‿12)‿real_server‿198.51.100.${N}‿80{‿$CHECK‿}\n}\n"

	return []typedReader{
		{"keepalived.conf", keepalived, func(_ *testing.T, file string) (any, error) { return loadedText(file) }},
		{"included file", keepalived, func(t *testing.T, file string) (any, error) {
			must.NoError(t, os.WriteFile(file+".conf", []byte("include\u00a0typed\n"), 0o600))
			return loadedText(file + ".conf")
		}},
		{"config format", strings.ReplaceAll(keepalived, "^", ""), func(t *testing.T, file string) (any, error) {
			if _, stderr, status := typed(t, "config", "format", "-w", file); status != 0 {
				t.Fatal(stderr)
			}
			return loadedText(file)
		}},
		{"drover.conf", "# web1\nbackup‿{\nrepository‿/srv/backup\n@one‿folder‿\"/srv/www^\"\n}\n", func(t *testing.T, file string) (any, error) {
			stdout, _, status := typed(t, "agent", "check", "-i", "one", "-f", file)
			if status != 0 || strings.Count(stdout, "\n") > 1 {
				return nil, fmt.Errorf("%s", stdout)
			}
			return stdout, nil
		}},
		{"drover restore", "# saved\nipvsadm‿-A‿-t‿192.0.2.1:80\nacl‿add‿deny‿^203.0.113.7\n", func(t *testing.T, file string) (any, error) {
			saved, err := rules.ReadSaved("f", opened(t, file))
			if err != nil {
				return nil, err
			}
			return strings.Fields(saved.Text().Text), nil
		}},
		{"acl add --file", "# list\ndeny‿203.0.113.7‿--reason‿\"a\u00a0b\"\nallow‿^192.0.2.0/24\n", func(t *testing.T, file string) (any, error) {
			list, err := rules.ReadAccess("f", opened(t, file))
			slices.SortFunc(list, func(a, b lvs.AccessRule) int { return a.Source.Compare(b.Source) })
			return list, err
		}},
		{"ipvsadm -R", "-A‿-f‿1\n-A‿^-f‿2\n", restoredBy("ipvsadm")},
		{"ipvsadm-restore", "# saved\n-A‿-f‿1\n-A‿^-f‿2\n", restoredBy("ipvsadm-restore")},
		{"track file", "‿-7‿down\n", func(_ *testing.T, file string) (any, error) {
			return trackfile.Read(file)
		}},
		{"password", " a\u00a0“b” \n", func(_ *testing.T, file string) (any, error) { return input.ReadPassword(file) }},
		{"token", "‿v1:abc‿\n", func(_ *testing.T, file string) (any, error) { return input.ReadToken(file) }},
		{"certificate", key + certificate, func(_ *testing.T, file string) (any, error) {
			loaded, err := checker.LoadTLS(file, file, file, "")
			if err != nil {
				return nil, err
			}
			return loaded.Certificates[0].Certificate, nil
		}},
		{"SSH key", key, func(_ *testing.T, file string) (any, error) {
			key, err := remote.ReadKey(file)
			if err != nil {
				return nil, err
			}
			return key.Public(), nil
		}},
		{"age key", "# created: today\n‿" + identity.String() + "‿\n", func(_ *testing.T, file string) (any, error) {
			return archive.ReadIdentities(file)
		}},
		{"director.key", "^" + strings.ReplaceAll(string(machineKey), " ", "‿"), func(_ *testing.T, file string) (any, error) {
			return trust.ReadKey(file, trust.Director)
		}},
		{"API body", "{\n\"text\": \"a\u00a0b\"\n}\n", func(t *testing.T, file string) (any, error) {
			var body map[string]string
			err := control.Read(httptest.NewRecorder(), httptest.NewRequest("POST", "/", opened(t, file)), &body)
			return body, err
		}},
	}
}

func opened(t *testing.T, file string) *os.File {
	f, err := os.Open(file)
	must.NoError(t, err)
	t.Cleanup(func() { f.Close() })
	return f
}

// loadedText returns what `config show` prints for a file, or its first warning or error.
func loadedText(file string) (any, error) {
	c, findings, err := parts.Load(file, config.Options{ID: "one"})
	if err != nil {
		return nil, err
	}

	for _, f := range findings {
		if f.Severity > syntax.Note {
			return nil, fmt.Errorf("%v", f)
		}
	}

	var text strings.Builder
	err = c.WriteText(&text)
	return text.String(), err
}

// An addedTable records the services that are added to it.
type addedTable struct {
	ipvsadm.Table
	added []lvs.ServiceKey
}

func (*addedTable) Begin() error  { return nil }
func (*addedTable) Commit() error { return nil }
func (*addedTable) Close() error  { return nil }
func (*addedTable) Flush() error  { return nil }

func (*addedTable) Writable() bool { return true }

func (m *addedTable) AddService(s lvs.Service) error {
	m.added = append(m.added, s.ServiceKey)
	return nil
}

func restoredBy(program string) func(*testing.T, string) (any, error) {
	return func(t *testing.T, file string) (any, error) {
		var said strings.Builder
		table := &addedTable{}
		changed := false
		open := func(ipvsadm.Mode) (ipvsadm.Table, error) {
			changed = true
			return table, nil
		}
		if ipvsadm.Run(ipvsadm.Env{Stdin: opened(t, file), Stdout: &said, Stderr: &said, Open: open}, program, []string{"-R"}) == 0 {
			return table.added, nil
		}
		if changed {
			t.Errorf("the table was changed before the refusal: %s", &said)
		}

		return nil, fmt.Errorf("%s", &said)
	}
}

// samplePEM returns a key and its certificate, indented as a web page shows them.
func samplePEM(t *testing.T) (key, certificate string) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	signed, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	must.NoError(t, err)

	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	must.NoError(t, err)

	indented := func(kind string, data []byte) (text string) {
		for line := range strings.Lines(string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}))) {
			text += "‿" + strings.ReplaceAll(line, " ", "\u00a0")
		}
		return text
	}

	return indented("PRIVATE KEY", encoded), indented("CERTIFICATE", signed)
}
