package upstream

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

func TestFirstFillsServersInTurn(t *testing.T) {
	settings := web(model.First, 1, 5)
	settings.Servers[0].MaxConn = 2

	_, p := start(settings)
	got := ""
	for range 4 {
		got += letter(pick(t, p, Request{}))
	}

	expect(t, "order", got, "aabb")
}

func TestOneBackup(t *testing.T) {
	settings := checked(web(model.RoundRobin, 1, 1, 1, 1), time.Hour)
	settings.OneBackup = true
	settings.Servers[2].Backup = true
	settings.Servers[3].Backup = true

	s, p := start(settings)
	got := ""
	for _, server := range p.servers {
		got += picks(p, 2, Request{})
		setHealth(s, server, false)
	}

	expect(t, "order", got, "abbbccdd")
}

func TestAfterDown(t *testing.T) {
	for keyword, want := range map[bool]string{true: "false true false", false: "false false false"} {
		synctest.Test(t, func(t *testing.T) {
			settings := checked(web(model.RoundRobin, 1), time.Hour)
			settings.CloseWhenDown = keyword

			s, p := start(settings)
			var closed []any
			for _, up := range []bool{true, false, true} {
				setHealth(s, p.servers[0], true)
				called := false
				stop := p.servers[0].AfterDown(func() { called = true })
				setHealth(s, p.servers[0], up)
				synctest.Wait()
				stop()
				closed = append(closed, called)
			}

			expect(t, "closed", fmt.Sprint(closed...), want)
		})
	}
}

func TestMissingSocketIsNamed(t *testing.T) {
	settings := web(model.RoundRobin)
	settings.Sorry = &model.Server{Socket: "/sorry"}
	settings.Servers = []model.Server{{Socket: t.TempDir() + "/s", Weight: 1}}

	s, p := start(settings)
	play(p, "a?")
	p.servers[0].probe(t.Context())

	pools, names := s.Status()
	expect(t, "status", fmt.Sprint(pools[0].Servers[0].Reason, "; ", pools[0].Sorry.Name, names), "connections to it fail: no such file or directory; unix:/sorry[]")
}
