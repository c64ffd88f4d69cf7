package mariadb

import (
	"context"
	"fmt"
	"testing"
	"time"
)

func TestRefusedLoginMovesNothing(t *testing.T) {
	const refused = "error: db1 refuses the login, and may be taking writes: "
	scenarios := []scenario{
		{"db1 of 3", "db1 has another secret", refused + "log in to", ""},
		{"db2 of 2", "db1 has another secret", refused + "give all servers", ""},
		{"db2 of 2", "db1 is full", refused + "Error 1040: full: close some on db1", ""},
		{"db2 of 2", "db1 locks the account, db2 detaches", refused + "Error 4151: locked: fix that on db1", ""},
		{"db2 of 2", "db1 is full, db2 dies", refused, ""},
		{"db2 of 3", "db1 dies, db2 follows db3, db3 is full", "error: db3 refuses the login", ""},
	}

	play(t, failover(Operator{AcceptLoss: true}), append(scenarios, scenario{"db2 of 2", "db1 is full at GET_LOCK", refused, ""}))
	play(t, func(ctx context.Context, s *site) (any, error) { return s.PreflightFailover(ctx, "") }, scenarios)
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Switchover(ctx, "", time.Second) }, scenarios)
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Preflight(ctx, "db2") }, []scenario{
		{"db1 of 2", "db1 locks the account", refused, ""},
	})
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Alone(ctx, false) }, []scenario{
		{"db1 of 2", "db2 is full", "error: db2 refuses the login", ""},
	})
	play(t, steer(5*time.Second), []scenario{{"db2 of 2", "automatic, db1 locks the account", "[]", ""}})
}

func TestAgentNoticesThatNewLoginsFail(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		var seen []int
		for range 5 {
			s.probeAll(ctx)
			s.tryLogins(ctx)
			seen = append(seen, len(s.loginProblems()))
			time.Sleep(loginEvery / 2)
		}

		return seen, nil
	}, []scenario{{"db1 of 2", "db1 locks the account after 1s, db1 restarts after 6s", "[0 0 1 1 0]", "db1 primary"}})
}

func TestAdminLogin(t *testing.T) {
	s := newSite(t, isolate(t), "db2 of 2")
	want := fmt.Sprintln(fmt.Sprint("127.0.0.1:", s.config.AdminPort), adminAccount, s.secret.password(adminAccount), nil)
	if got := fmt.Sprintln(s.config.AdminLogin()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
