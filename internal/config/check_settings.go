package config

import (
	"cmp"
	"math"
	"time"

	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/config/syntax"
)

// settings holds the options that a check inherits. Its own block overrides the real server, which overrides the
// virtual server. nil means not set.
type settings struct {
	alpha, logAll, via                 *bool
	timeout, retryDelay, warmup, delay *time.Duration
	retry                              *int
	virtualHost                        string
}

// or returns s with its unset options taken from the enclosing block's.
func (s settings) or(around settings) settings {
	s.alpha = cmp.Or(s.alpha, around.alpha)
	s.logAll = cmp.Or(s.logAll, around.logAll)
	s.via = cmp.Or(s.via, around.via)
	s.timeout = cmp.Or(s.timeout, around.timeout)
	s.retryDelay = cmp.Or(s.retryDelay, around.retryDelay)
	s.warmup = cmp.Or(s.warmup, around.warmup)
	s.delay = cmp.Or(s.delay, around.delay)
	s.retry = cmp.Or(s.retry, around.retry)

	if s.virtualHost == "" {
		s.virtualHost = around.virtualHost
	}

	return s
}

// settingRows returns the keywords that a check inherits from its real or virtual server, such as
// delay_loop. retries is the lowest value allowed for the keyword retry: keepalived accepts 0 only
// inside a check.
func settingRows(retries int, at func(*Builder) *settings) keyword.Table[Builder] {
	return keyword.Table[Builder]{
		parse.Row("delay_loop", "",
			parse.OptionalDuration(time.Millisecond, parse.MaxTimer, func(b *Builder) **time.Duration {
				return &at(b).delay
			})),
		parse.Row("connect_timeout", "",
			parse.OptionalDuration(time.Millisecond, parse.MaxTimer, func(b *Builder) **time.Duration {
				return &at(b).timeout
			})),
		parse.Row("retry", "", func(b *Builder, s *syntax.Statement) {
			if n, ok := b.Number(s, retries, math.MaxInt32); ok {
				at(b).retry = &n
			}
		}),
		parse.Row("nb_get_retry nb_sock_retry", "the old names of retry, with a warning",
			func(b *Builder, s *syntax.Statement) {
				b.Warn(s.At, s.Keyword(), "its name is retry now")
				if n, ok := b.Number(s, 0, math.MaxInt32); ok {
					at(b).retry = &n
				}
			}),
		parse.Row("delay_before_retry", "",
			parse.OptionalDuration(0, parse.MaxTimer, func(b *Builder) **time.Duration { return &at(b).retryDelay })),
		parse.Row("warmup", "",
			parse.OptionalDuration(0, parse.MaxTimer, func(b *Builder) **time.Duration { return &at(b).warmup })),
		parse.Row("alpha", "", parse.OptionalBool(func(b *Builder) **bool { return &at(b).alpha })),
		parse.Row("log_all_failures", "", parse.OptionalBool(func(b *Builder) **bool { return &at(b).logAll })),
		parse.Row("check_via",
			"Drover's own: vip or server. With vip, the check's packets go to the VIP and on to this server, as a "+
				"client's packets do. With server, the default, they go to the server's address",
			func(b *Builder, s *syntax.Statement) {
				switch text := b.Text(s); text {
				case "vip", "server":
					via := text == "vip"
					at(b).via = &via
				case "":
				default:
					b.Errorf(s, "%q: expected vip or server", text)
				}
			}),
	}
}

// serverSettingRows returns the settingRows of a virtual or real server, where a second check_via gets a warning.
func serverSettingRows(at func(*Builder) *settings) keyword.Table[Builder] {
	table := settingRows(1, at)
	table.Find("check_via").Repeats = false
	return table
}
