package trust

import (
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func serve(t *testing.T, c Credentials, h http.HandlerFunc) netip.AddrPort {
	t.Helper()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(t, err)
	ended := make(chan error)
	go func() { ended <- Serve(t.Context(), l, c, h, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { must.NoError(t, <-ended) })

	return netip.MustParseAddrPort(l.Addr().String())
}

func says(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }
}

// keyless is a client like curl --insecure.
type keyless struct{}

func (keyless) TLS(Role) (*tls.Config, error) { return &tls.Config{InsecureSkipVerify: true}, nil }

func TestWhoMayAsk(t *testing.T) {
	director := NewKey()
	agent := director.ForAgents()
	for _, row := range []struct {
		name           string
		client, server Credentials
		expects        Role
		want           bool
	}{
		{"a director asks an agent", director, agent, Agent, true},
		{"a director asks a director", director, director, Director, true},
		{"an agent asks a director", agent, director, Director, false},
		{"an agent asks an agent", agent, agent, Agent, false},
		{"an agent answers in place of a director", director, agent, Director, false},
		{"an agent of another cluster", director, NewKey().ForAgents(), Agent, false},
		{"a client without a key", keyless{}, agent, Agent, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			client := NewClient(row.client, row.expects, serve(t, row.server, says("true")), 100)
			defer client.Close()

			var got bool
			if err := client.Call(t.Context(), "/", nil, &got); got != row.want || (err == nil) != row.want {
				t.Errorf("answered: %v, error: %v", got, err)
			}
		})
	}
}

func TestBadAnswers(t *testing.T) {
	key := NewKey()
	for name, h := range map[string]http.HandlerFunc{
		"too long":        says(strings.Repeat("1", 101)),
		"not JSON":        says("<html>"),
		"another version": http.NotFound,
		"a redirect":      http.RedirectHandler("/elsewhere", http.StatusFound).ServeHTTP,
	} {
		client := NewClient(key, Agent, serve(t, key.ForAgents(), h), 100)
		if err := client.Call(t.Context(), "/", nil, new(any)); !errors.Is(err, ErrAnswer) {
			t.Errorf("%s: got %v", name, err)
		}
		client.Close()
	}
}

func TestReadKey(t *testing.T) {
	key := NewKey()
	good := key.ForAgents().Text()
	for _, row := range []struct {
		text string
		mode os.FileMode
		want string
	}{
		{good, 0o644, "chmod 600"},
		{"", 0o600, "expected a key made by"},
		{key.Text(), 0o600, "expected a copy of agent.key"},
		{good[:len(good)-9], 0o600, "damaged"},
		{strings.Replace(good, " 1 ", " 2 ", 1), 0o600, "a newer Drover"},
	} {
		path := filepath.Join(t.TempDir(), "key")
		must.NoError(t, errors.Join(os.WriteFile(path, []byte(row.text), 0o600), os.Chmod(path, row.mode)))
		if _, err := ReadKey(path, Agent); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("got %v, want %q", err, row.want)
		}
	}
}

// TestVersion1 keeps the keys that users have working. The expected value is from openssl kdf and openssl pkey.
func TestVersion1(t *testing.T) {
	key, err := ParseKey("drover-director-key 1 "+strings.Repeat("A", 43)+"=\r\n", Director)
	must.NoError(t, err)
	if got := key.ForAgents().Text(); got != "drover-agent-key 1 u7j47GPDP+ipBmqLyHSGa753WcMnKKBxU0O+5VZqzYA7aie8zrakLWKjqNAqbw1zZTIVdx3iQ6Y6wEihi1naKQ==\n" {
		t.Errorf("got %q", got)
	}
}

func TestMakeKeysReplacesNothing(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "drover")
	agentFile := filepath.Join(folder, "agent.key")
	made := func() string {
		_, err := MakeKeys(folder)
		must.NoError(t, err)
		key, err := ReadKey(agentFile, Agent)
		must.NoError(t, err)
		return key.Text()
	}

	first, second := made(), made()
	must.NoError(t, os.Remove(agentFile))
	if third := made(); first != second || first != third {
		t.Error("the agents' key has changed")
	}

	must.NoError(t, os.Remove(filepath.Join(folder, "director.key")))
	if _, err := MakeKeys(folder); err == nil {
		t.Error("it made a new key on a real server")
	}
}
