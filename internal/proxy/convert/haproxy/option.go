package haproxy

import (
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// connectionModes are the options that say how long a connection lasts. The last one in a section counts.
const connectionModes = "http-keep-alive http-server-close httpclose forceclose"

func (p *proxy) setOption(l *line) (err error) {
	on := l.word(0) == "option"
	name := l.word(1)
	if !on && name == "option" {
		name = l.word(2)
	}

	switch {
	case has(checkOptions, name):
		return p.check.choose(l, name, on)
	case has(connectionModes, name) && on:
		for other := range strings.FieldsSeq(connectionModes) {
			delete(p.options, other)
		}
	case has("accept-invalid-http-*", name):
		if on {
			return errors.New("the proxy refuses malformed messages")
		}
	case name == "http-buffer-request" && on:
		l.Note("Drover waits for the whole body, not only for one buffer of it")
	case has("forwardfor originalto", name) && on:
		if slices.Contains(l.words, "except") || slices.Contains(l.words, "if-none") {
			l.Note("Drover always sends the header; name the proxies in front of it in trusted_proxies")
		}
		_, err = headerEdit(model.Set, l.after("header", "X"), "")
	case name == "persist" && p.last("cookie stick") == nil: // it has no effect without them
	case !has(connectionModes+" http-buffer-request forwardfor originalto allbackups redispatch", name):
		return errUnknown
	}

	delete(p.options, name)
	if on && err == nil {
		p.options[name] = l
	}

	return err
}

// after returns the word that follows an option, or fallback if the line lacks the option.
func (l *line) after(option, fallback string) string {
	if i := slices.Index(l.words, option); i >= 0 {
		return l.word(i + 1)
	}
	return fallback
}

// closes reports whether each request gets a new connection to its server.
func (p *proxy) closes() bool {
	return p.options["http-server-close"] != nil || p.options["httpclose"] != nil || p.options["forceclose"] != nil
}

// collect adds the settings of a proxy to the actions.
func (p *proxy) collect(a *model.Actions) {
	add := func(op model.HeaderOp, name string, value model.Template) {
		if e, err := headerEdit(op, name, value); err == nil && !slices.Contains(a.RequestHeaders, e) {
			a.RequestHeaders = append(slices.Clip(a.RequestHeaders), e)
		}
	}

	if l := p.options["forwardfor"]; l != nil {
		add(model.Set, l.after("header", ""), "{client_ip}")
	}

	if l := p.options["originalto"]; l != nil {
		add(model.Set, l.after("header", "X-Original-To"), "{local_ip}")
	}

	if p.options["http-buffer-request"] != nil {
		a.Transfer.BufferRequests = new(true)
	}
	if p.options["httpclose"] != nil || p.options["forceclose"] != nil {
		a.Transfer.ClientKeepAlive = new(false)
	}
	if p.compress {
		a.Compress = new(true)
	}
	if p.compress && slices.ContainsFunc(p.lines, func(l *line) bool { return l.is("compression+offload") }) {
		add(model.Remove, "Accept-Encoding", "")
	}
}
