package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

const (
	oldSecret     secret = "v1:ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	rotatedSecret        = oldSecret + "+rotated:A"
)

func changeAt(step cluster.Step) secrets.Change {
	return secrets.Change{Rotation: cluster.Rotation{Step: step}, Old: string(oldSecret), New: string(rotatedSecret)}
}

// watchFor notes the name of each text that a request to the local server contains. It takes names and texts in turn.
func (s *site) watchFor(list ...string) *[]string {
	var seen []string
	for i := 0; i < len(list); i += 2 {
		s.at(s.self.Name).triggers[list[i+1]] = func() { seen = append(seen, list[i]) }
	}
	return &seen
}

// follow returns a command that takes a step on a server whose accounts have these secrets.
func follow(c secrets.Change, have ...secret) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) {
		p := &part{host: daemon.Host{State: s.t.TempDir()}}
		m := s.at(s.self.Name)
		values := c.Values()
		s.secret = secret(values[0])
		must.NoError(s.t, os.WriteFile(s.config.SecretFile+".next", []byte(values[len(values)-1]), 0o600))

		var hashes string
		for _, value := range have {
			hashes += value.hash(adminAccount)
		}

		m.answers["Priv hashes"] = result("user", adminAccount, "hashes", hashes)
		m.answers["WHERE user IN"] = []sqlconn.Row{{"id": "7", "host": "192.0.2.9:1"}, {"id": "8", "host": s.mocks[1].Address.String() + ":1"}}
		login := "master_password='" + s.secret.password(replicaAccount)
		seen := s.watchFor("alter", "USING '"+secret(c.New).hash(adminAccount), "login", login, "stranger", "CONNECTION 7", "db2", "CONNECTION 8")
		s.probeAll(ctx)
		if p.AppliedSecret("", c) == nil {
			return nil, errors.New("confirmed too early")
		}

		problems := p.followSecrets(ctx, s.Cluster)
		if err := p.AppliedSecret("", c); err != nil {
			return nil, fmt.Errorf("%d problems: %w", len(problems), err)
		}

		again := s.watchFor("again", login)
		p.followSecrets(ctx, s.Cluster)
		return strings.Join(append(*seen, *again...), " "), nil
	}
}

func TestFollowSecrets(t *testing.T) {
	play(t, follow(secrets.Change{New: string(oldSecret)}, "another"), []scenario{{"db2 of 2", "", "", ""}})
	play(t, follow(changeAt(cluster.Accept), oldSecret), []scenario{
		{"db2 of 2", "", "alter", ""},
		{"db2 of 2", "db2 is locked", "error: 0 problems: db2: another", ""},
		{"db2 of 2", "db2 dies", "error: 0 problems: can't reach", ""},
		{"db2 of 2", "db2 refuses ALTER USER", "error: 1 problems: db2: change the password", ""},
	})

	play(t, follow(changeAt(cluster.Use), oldSecret, rotatedSecret), []scenario{
		{"db1 of 2", "", "", ""},
		{"db2 of 2", "", "login", ""},
		{"db2 of 2", "db2 stops receiving", "login", "db2 follows db1 witness"},
		{"db2 of 3", "db2 stops receiving, db3 dies", "error: does not replicate", ""},
		{"db2 of 2", "db2 stops applying", "error: does not replicate", ""},
		{"db2 of 2", "db1 dies", "error: does not replicate", ""},
		{"db2 of 2", "db2 lags, db1 commits", "error: 0 problems: its replication lags", ""},
		{"db2 of 2", "db1 is busy, db2 lags at STOP SLAVE", "error: lags", "db2 follows db1 witness behind"},
	})

	play(t, follow(changeAt(cluster.Retire), oldSecret, rotatedSecret), []scenario{
		{"db1 of 2", "", "alter stranger", ""},
		{"db1 of 2", "db2 has another secret", "alter stranger db2", ""},
	})
}

func TestSecondaryPassword(t *testing.T) {
	for want, hashes := range map[string][]string{"retain": {"new", "old"}, "discard": {"new"}} {
		play(t, func(ctx context.Context, s *site) (any, error) {
			seen := s.watchFor("retain", "'new' RETAIN", "discard", "'new'; ALTER USER 'u'@'h' DISCARD")
			s.probeAll(ctx)
			err := mySQL{}.setPasswords(ctx, s.self, "u", "h", []string{"old"}, hashes)
			return strings.Join(*seen, " "), err
		}, []scenario{{"db1 of 2", "", want, ""}})
	}
}

func TestCheckAndVerifySecret(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		var p part
		p.Set(s.config)
		return p.CheckSecret(ctx, "elsewhere") != nil, errors.Join(p.CheckSecret(ctx, s.config.SecretFile), p.VerifySecret(ctx, "", changeAt(cluster.Use)))
	}, []scenario{
		{"db2 of 3", "db3 dies", "true", ""},
		{"db1 of 2", "", "true", ""},
		{"db2 of 2", "db2 dies", "error: log in to db2", ""},
		{"db2 of 2", "db2 stops applying", "error: does not replicate", ""},
		{"db2 of 2", "db1 has another secret", "error: db1 does not follow", ""},
	})

	for want, old := range map[string]error{"still accepts": nil, "EOF": io.EOF, "<nil>": &mysql.MySQLError{Number: sqlconn.CodeAccessDenied}} {
		err := verifyLogins("db1", true, changeAt(cluster.Retire), func(value string) error { return map[secret]error{oldSecret: old}[secret(value)] })
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
