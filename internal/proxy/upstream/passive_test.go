package upstream

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// watched returns a pool of n servers, which two failures take out for 10 s.
func watched(n int) model.Pool {
	p := web(model.RoundRobin, []int{1, 1, 1, 1}[:n]...)
	p.Passive = &model.Passive{Failures: 2, Time: 10 * time.Second}
	return checked(p, time.Hour)
}

// play has things happen to the servers: in "a- b+ c! d?", a fails a request, b answers one, c is blamed and d refuses.
func play(p *Pool, script string) {
	for step := range strings.FieldsSeq(script) {
		s := p.all[min(int(step[0]-'a'), len(p.all)-1)]
		switch step[1] {
		case '-':
			s.Fail(time.Now(), "timed out")
		case '+':
			s.Succeed(time.Now())
		case '!':
			s.Blame()
		case '?':
			s.active++
			s.Release(Refused)
		}
	}
}

func leftOut(s *Set) (letters string) {
	pool, _ := s.PoolStatus("web")
	for i, server := range pool.Servers {
		if server.LeftOut != nil && !server.Serves() {
			letters += string(rune('a' + i))
		}
	}

	return letters
}

var safe = Request{Repeatable: true}

func TestWhoLeaves(t *testing.T) {
	plain := func(p *model.Pool) { p.Passive = nil }
	for name, row := range map[string]struct {
		servers      int
		change       func(*model.Pool)
		script, want string
	}{
		"one failure":                   {2, nil, "a- a!", ""},
		"failures in a row":             {2, nil, "a- b+ a-", "a"},
		"an answer between":             {2, nil, "a- a+ a-", ""},
		"the only server":               {1, nil, "a- a- a!", ""},
		"the last server":               {2, nil, "a- a- b- b- b!", "a"},
		"half stay":                     {4, nil, "a- a- b- b- c- c- d- d-", "ab"},
		"the larger half stays":         {3, nil, "a- a- b- b-", "a"},
		"unless another has answered":   {3, nil, "a- a- b- b- b!", "ab"},
		"the quorum stays":              {3, func(p *model.Pool) { p.Quorum = 2 }, "a- a- b- b- b!", "a"},
		"a backup takes over":           {2, func(p *model.Pool) { p.Servers[1].Backup = true }, "a- a-", "a"},
		"a sorry server does not":       {1, func(p *model.Pool) { p.Sorry = sorryServer }, "a- a- a!", ""},
		"nor does one with weight 0":    {2, func(p *model.Pool) { p.Servers[1].Weight = 0 }, "a- a-", ""},
		"nor one that refuses":          {2, nil, "b? a- a-", ""},
		"the others begin to refuse":    {2, nil, "a- a- b?", ""},
		"only as many return as needed": {4, nil, "a- a- b- b- c? d?", "b"},
		"it begins to refuse":           {2, nil, "a- a- a? a- a-", ""},
		"no keyword":                    {2, plain, "a- a- a- a-", ""},
		"no keyword, too few":           {2, plain, "a- a- a!", ""},
		"no keyword, blamed":            {2, plain, "a- a- a- a!", "a"},
	} {
		settings := watched(row.servers)
		if row.change != nil {
			row.change(&settings)
		}

		s, p := start(settings)
		play(p, row.script)
		expect(t, name, leftOut(s), row.want)
	}
}

func TestOneCrashCountsOnceWithoutKeyword(t *testing.T) {
	s, p := start(web(model.RoundRobin, 1, 1))
	began := time.Now().Add(-time.Second)
	for range 10 {
		p.servers[0].Fail(began, "got no answer")
	}

	play(p, "a!")
	expect(t, "out", leftOut(s), "")
}

func TestTrials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, p := start(watched(2))
		a := p.servers[0]
		early := time.Now()

		// untilTrial sends two requests a second, and returns the time until a gets one.
		untilTrial := func(r Request) string {
			since := time.Now()
			for !strings.Contains(picks(p, 2, r), "a") && time.Since(since) < time.Hour {
				time.Sleep(time.Second)
			}
			return time.Since(since).String() + " "
		}

		time.Sleep(time.Second)
		play(p, "a- a-")
		a.Succeed(early)
		a.Fail(early, "timed out")
		expect(t, "its cookie", picks(p, 2, Request{Cookie: a.cookie}), "bb")
		expect(t, "earlier requests change nothing", untilTrial(safe), "10s ")
		expect(t, "a trial without a result, then a POST", untilTrial(Request{}), "11s ")

		got := ""
		for range 4 {
			play(p, "a-")
			got += untilTrial(safe)
		}

		expect(t, "failed trials", got, "20s 40s 1m20s 1m20s ")
		play(p, "a+")
		expect(t, "a good trial", leftOut(s), "")
		time.Sleep(80 * time.Second)
		s.Refresh()
		play(p, "a- a-")
		expect(t, "it fails soon again", untilTrial(safe), "1m20s ")
		play(p, "a+")
		time.Sleep(81 * time.Second)
		s.Refresh()
		play(p, "a- a-")
		expect(t, "or much later", untilTrial(safe), "10s ")
	})
}

func TestRetryIsTrialOnlyAtLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, p := start(watched(3))
		play(p, "a- a-")
		time.Sleep(time.Minute)
		expect(t, "another serves", picks(p, 2, Request{Repeatable: true, Tried: p.servers[1:2]}), "cc")
		expect(t, "no other serves", picks(p, 2, Request{Tried: p.servers[1:]}), "a-")
		play(p, "b? c- c-")
		expect(t, "the last one fails too", picks(p, 2, Request{Tried: p.servers[1:]}), "a-")
	})
}

func TestReturnIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var events []string
		s := New(Options{Emit: func(e status.Event) { events = append(events, e.State+" "+e.Message+": "+e.Reason) }})
		settings := web(model.RoundRobin, 1, 1)
		settings.Passive = watched(0).Passive
		s.Set([]model.Pool{settings})
		events = nil
		go s.Run(t.Context())

		p := s.Pool("web")
		got := ""
		play(p, "a- a- a+")

		for range 3 {
			pool, _ := s.PoolStatus("web")
			got += fmt.Sprint(pool.Servers[0].Share, pool.Servers[0].SlowStart, pool.Servers[0].Ejections, "; ")
			time.Sleep(5 * time.Second)
			synctest.Wait()
		}

		expect(t, "share, slow start and ejections", got, "100 true 1; 500 true 1; 1000 false 1; ")
		expect(t, "events", strings.Join(events, "\n"),
			"DOWN Server 192.0.2.1:80 of pool web is left out: 2 requests failed in a row; the last timed out\nUP Server 192.0.2.1:80 of pool web answers again: ")
	})
}

func TestChangesWhileServerIsOut(t *testing.T) {
	for name, row := range map[string]struct {
		change func(*Set, *Pool)
		want   string
	}{
		"a reload":              {func(s *Set, _ *Pool) { s.Set([]model.Pool{watched(2)}) }, "bb"},
		"the other is removed":  {func(s *Set, _ *Pool) { s.Set([]model.Pool{watched(1)}) }, "aa"},
		"the other is down":     {func(s *Set, p *Pool) { setHealth(s, p.servers[1], false) }, "aa"},
		"the other is disabled": {func(s *Set, _ *Pool) { setOverride(t, s, "192.0.2.2", status.Override{Disabled: true}) }, "aa"},
		"it is restarted":       {func(s *Set, p *Pool) { setHealth(s, p.servers[0], false); setHealth(s, p.servers[0], true) }, "ab"},
	} {
		s, p := start(watched(2))
		play(p, "a- a-")
		row.change(s, p)
		expect(t, name, picks(p, 2, Request{}), row.want)
	}
}

func TestRequestThatFailsEverywhereAddsNoTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, p := start(watched(2))
		play(p, "a- a- b- b- a- b- a- b- a-")
		expect(t, "until its trial", time.Until(p.servers[0].nextTrial()).String(), "10s")
	})
}
