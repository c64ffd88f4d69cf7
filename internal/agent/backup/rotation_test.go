package backup

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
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
