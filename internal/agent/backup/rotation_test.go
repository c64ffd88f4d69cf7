package backup

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
)

func TestVerifyKeys(t *testing.T) {
	c := secrets.Change{Old: remote.NewKeyText(), New: remote.NewKeyText()}
	for _, row := range []struct {
		step       cluster.Step
		old, fresh error
		want       string
	}{
		{cluster.Accept, nil, nil, "<nil>"},
		{cluster.Accept, nil, remote.ErrDenied, "refuses the new key"},
		{cluster.Retire, remote.ErrDenied, io.EOF, "EOF"},
		{cluster.Retire, nil, nil, "still accepts the old key"},
		{cluster.Retire, io.EOF, nil, "EOF"},
		{cluster.Retire, remote.ErrDenied, nil, "<nil>"},
	} {
		c.Step = row.step
		err := verifyKeys("store", c, func(key string) error { return map[string]error{c.Old: row.old, c.New: row.fresh}[key] })
		if !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%+v: got %v", row, err)
		}
	}
}

func TestRotationConcernsOnlyTheSharedKey(t *testing.T) {
	shared := t.TempDir() + "/backup.ssh"
	copied := t.TempDir() + "/backup.ssh"
	c := secrets.Change{Old: remote.NewKeyText(), New: remote.NewKeyText()}
	if err := errors.Join(os.WriteFile(shared, []byte(c.Old), 0o600), os.WriteFile(copied, []byte(c.Old), 0o600)); err != nil {
		t.Fatal(err)
	}

	for key, want := range map[string]string{"": "<nil> <nil>", copied: "reads a copy", shared: "<nil> expected a repository"} {
		var config Config
		config.Repository.Key = key
		p := &part{host: daemon.Host{State: t.TempDir(), Settings: func(string) any { return config }}}
		if got := fmt.Sprint(p.CheckSecret(t.Context(), shared), p.VerifySecret(t.Context(), shared, c)); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", key, got, want)
		}
	}
}
