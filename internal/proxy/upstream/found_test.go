package upstream

import (
	"fmt"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestLeavingServerFinishesItsRequests(t *testing.T) {
	_, written := start(web(model.RoundRobin, 1, 1))
	found := []config.Found{{Addr: written.servers[0].Addr}, {Addr: written.servers[1].Addr}}
	settings := web(model.RoundRobin)
	settings.Discover = &model.Discover{Settings: &discoverconf.Discover{}, Server: model.Server{Weight: 1}}
	s := New(Options{Found: func() map[string][]config.Found { return map[string][]config.Found{"web": found} }})
	s.Set([]model.Pool{settings})
	p := s.Pool("web")
	sticky := Request{Cookie: p.servers[1].Cookie()}
	b, err := p.Pick(t.Context(), sticky)
	must.NoError(t, err)
	expect(t, "while it is listed", fmt.Sprint(s.InUse("web")), "map[]")

	found[1].Leaving = true
	s.Refresh()
	setOverride(t, s, "192.0.2.2", status.Override{Weight: new(int32(5))})
	expect(t, "new requests, with its cookie and without", picks(p, 2, sticky)+picks(p, 2, Request{}), "aaaa")
	expect(t, "in use", fmt.Sprint(s.InUse("web"), s.InUse("other")), "map[192.0.2.2:80:true] map[]")
	b.Release(Answered)
	expect(t, "finished", fmt.Sprint(s.InUse("web")), "map[]")
}
