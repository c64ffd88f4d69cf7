package proxyconf

import (
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// failureRows are a pool's keywords for the requests that a server fails.
var failureRows = keyword.Table[pool]{
	keyword.Number("request_retries", "NUMBER", "How many other servers a GET or HEAD may try after one has failed it. A failed connect moves any request on without counting, unless this is 0. Default: 1", 0, 100,
		func(p *pool) *int { return &p.Retries }),
	statusRow("retry_on", "Statuses on which a GET or HEAD goes to another server", func(p *pool) *[]int {
		return &p.RetryOn
	}),
	keyword.Of("retry_when", "FAILURE...", "The failures after which a request goes to another server: `connect`, `broken` (the connection ends early), "+
		"`timeout`, `malformed`; or `never`. Default: all but `malformed`", failures, func(p *pool) *[]model.Failure {
		return &p.RetryWhen
	}),
	keyword.Of("retry_methods", "idempotent|all", "Repeats more than GET and HEAD. `idempotent` is every method but POST, PATCH and LOCK; `all` includes these three. "+
		"A body above 64 KiB that is not buffered is never repeated", retryMethods, func(p *pool) *model.Methods {
		return &p.RetryMethods
	}),
	keyword.Of("retry_server", "same|any", "Repeats a request on the server that has failed it: always with `same`, and with `any` once the request has tried all servers. "+
		"A failed connect still moves on. Default: never", retryServer, func(p *pool) *model.RetryServer {
		return &p.RetryServer
	}),
	keyword.Of("retry_budget", "[on|off]", "Keeps retries within [a share of the requests](../limits.md#the-proxy). Default: on",
		switchedOff, func(p *pool) *bool { return &p.NoRetryBudget }),
	keyword.OptionalBlock("passive_check", "[{ ... }]", "Takes a server out when its requests break off, time out or get a malformed answer, whatever its checks say. "+
		"It returns after a trial request, slowly. Half of the servers always stay", passiveTable,
		func(p *pool, l *line) (*model.Passive, error) {
			p.Passive = NewPassive()
			return p.Passive, noValues(l)
		}, nil),
}

var passiveTable = strict(keyword.Table[model.Passive]{
	keyword.Number("failures", "NUMBER", "How many requests must fail in a row. Default: 3", 1, 1<<20, func(p *model.Passive) *int {
		return &p.Failures
	}),
	keyword.Of("time", "TIME", "How long the server stays out. That doubles while it goes on failing, up to 8 times as long. Default: 10s", outTime,
		func(p *model.Passive) *time.Duration { return &p.Time }),
	statusRow("status", "Statuses that count as failures. Default: none", func(p *model.Passive) *[]int {
		return &p.Statuses
	}),
	keyword.Of("hang", "TIME", "A request counts as failed, and goes on, when it has waited this long for its response to begin. Default: only its `timeout` counts", timeout,
		func(p *model.Passive) *time.Duration { return &p.Hang }),
})

// statusRow returns a Row whose lines add up to a list of statuses from 400.
func statusRow[T any](name, help string, at func(*T) *[]int) keyword.Row[T] {
	return keyword.Row[T]{Name: name, Values: "STATUS...", Help: help, Repeats: true, Read: func(t *T, l *line) error {
		words, err := l.Texts()
		if err != nil {
			return err
		}

		list, err := statuses(words, 400)
		*at(t) = append(*at(t), list...)
		return err
	}}
}

// oneOf parses a word that stands for itself.
func oneOf[V ~string](word string, all ...V) (V, error) {
	meanings := map[string]V{}
	for _, v := range all {
		meanings[string(v)] = v
	}
	return choice(word, texts(all), meanings)
}

func failures(l *line) (list []model.Failure, err error) {
	words, err := l.Texts()
	for _, word := range words {
		f, err := oneOf(word, model.FailedConnect, model.FailedBroken, model.FailedTimeout, model.FailedMalformed, model.NoFailure)
		if err != nil {
			return nil, err
		}
		list = append(list, f)
	}

	if len(list) > 1 && slices.Contains(list, model.NoFailure) {
		return nil, errors.New("expected never alone")
	}

	return list, err
}

func retryMethods(l *line) (model.Methods, error) {
	word, err := l.Text()
	if err != nil {
		return "", err
	}
	return oneOf(word, model.Idempotent, model.AllMethods)
}

func retryServer(l *line) (model.RetryServer, error) {
	word, err := l.Text()
	if err != nil {
		return "", err
	}
	return oneOf(word, model.SameServer, model.AnyServer)
}

func switchedOff(l *line) (bool, error) {
	on, err := l.Switch()
	return !on, err
}

func outTime(l *line) (time.Duration, error) {
	d, err := timeout(l)
	if err == nil && d > 24*time.Hour {
		err = errors.New("expected at most 1d")
	}
	return d, err
}

func (p *printer) failures(pool, byDefault *model.Pool) {
	p.number("request_retries", pool.Retries, byDefault.Retries)
	p.list("retry_on", texts(pool.RetryOn)...)
	p.list("retry_when", texts(pool.RetryWhen)...)
	p.list("retry_methods", string(pool.RetryMethods))
	p.list("retry_server", string(pool.RetryServer))
	p.lineIf(pool.NoRetryBudget, "retry_budget", "off")

	c := pool.Passive
	d := NewPassive()
	if c != nil {
		p.lineOrBlock("passive_check", nil, func() {
			p.number("failures", c.Failures, d.Failures)
			p.duration("time", c.Time, d.Time)
			p.list("status", texts(c.Statuses)...)
			p.duration("hang", c.Hang, 0)
		})
	}
}
