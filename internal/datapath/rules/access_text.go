package rules

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/shell"
	"github.com/drover-lvs/drover/internal/text/units"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// AccessFlags holds the flags of "drover acl add": everything about a rule except its action and source.
type AccessFlags struct {
	service, in, reason string
	expires             time.Duration
	until               string
}

// AddTo registers the flags.
func (f *AccessFlags) AddTo(flags *pflag.FlagSet) {
	flags.StringVar(&f.service, "service", "", "tcp/VIP:PORT, udp/VIP:PORT, sctp/VIP:PORT, or VIP alone (default: all)")
	flags.StringVar(&f.in, "in", "", "interface on which the packets arrive")
	flags.StringVar(&f.reason, "reason", "", "reason, shown by drover acl list")
	flags.Var(units.Duration(&f.expires, 0), "expires", "delete the rule after this time, such as 24h")
	flags.StringVar(&f.until, "until", "", `delete the rule at this time: 18:00, "2026-12-24 18:00" or RFC 3339`)
}

// Rule builds an access rule from an action ("allow" or "deny"), a source and the flags.
func (f *AccessFlags) Rule(action, source string, now time.Time) (lvs.AccessRule, error) {
	r, err := AccessSpec{Action: action, Source: source, Service: f.service, Interface: f.in, Reason: f.reason}.Rule()
	if err != nil {
		return r, err
	}

	switch {
	case f.expires < 0 || f.expires > 0 && f.until != "":
		return r, control.Invalid("expires", "--expires %v: expected a positive time, and no --until", f.expires)
	case f.expires > 0:
		r.Expires = now.Add(f.expires).Round(time.Second)
	case f.until != "":
		if r.Expires, err = walltime.ParseFuture(f.until, now); err != nil {
			return r, control.Invalid("expires", "--until %v", err)
		}
	}

	return r, nil
}

// ReadAccess parses a file with one access rule per line. An error names the line. It fails at the first rule that
// exceeds the data path's capacity.
func ReadAccess(name string, text io.Reader) ([]lvs.AccessRule, error) {
	set := accessSet{}
	now := time.Now()

	plain, err := input.ReadRules(text)
	if err != nil {
		return nil, control.Invalid("rules", "%s: %v", name, err)
	}

	for number, line := range input.Lines(plain) {
		if err := input.CheckLine(line); err != nil {
			return nil, control.Invalid("rules", "%s:%d: %v", name, number, err)
		}

		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		r, err := parseAccess(line, now, shell.Split, savedWords)
		if err != nil {
			return nil, control.Invalid("rules", "%s:%d: %v", name, number, input.Explain(err, line))
		}

		if err := set.add(r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, number, err)
		}
	}

	return set.list(), nil
}

// A splitter returns the words of a line.
type splitter func(line string) ([]string, error)

// parseAccess parses the arguments of "drover acl add". It tries the fallback only on a line that is invalid otherwise.
func parseAccess(line string, now time.Time, split, fallback splitter) (lvs.AccessRule, error) {
	r, err := parseAccessWith(split, line, now)
	if err != nil {
		if other, failed := parseAccessWith(fallback, line, now); failed == nil {
			return other, nil
		}
	}

	return r, err
}

func parseAccessWith(split splitter, line string, now time.Time) (lvs.AccessRule, error) {
	var f AccessFlags
	set := pflag.NewFlagSet("acl add", pflag.ContinueOnError)
	set.SetOutput(io.Discard)
	f.AddTo(set)

	words, err := split(line)
	if err != nil {
		return lvs.AccessRule{}, fmt.Errorf("%q: %w", line, err)
	}

	if err := set.Parse(words); err != nil {
		return lvs.AccessRule{}, err
	}

	if set.NArg() > 2 {
		return lvs.AccessRule{}, fmt.Errorf("%q: expected allow or deny and a source, but %q follows", line, set.Arg(2))
	} else if set.NArg() < 2 {
		return lvs.AccessRule{}, fmt.Errorf("%q: expected allow or deny and a source", line)
	}

	return f.Rule(set.Arg(0), set.Arg(1), now)
}

// savedWords splits a line of FormatAccess: at spaces, except inside double quotes. All other characters are plain.
func savedWords(line string) ([]string, error) {
	var words []string
	for i, part := range strings.Split(line, `"`) {
		if i%2 == 0 {
			words = append(words, strings.Fields(part)...)
		} else {
			words = append(words, part)
		}
	}

	if strings.Count(line, `"`)%2 != 0 {
		return nil, errors.New("a quotation mark is missing")
	}

	return words, nil
}

// FormatAccess formats a rule as the arguments of "drover acl add".
func FormatAccess(r lvs.AccessRule) string {
	words := []string{actionText(r), prefixText(r.Source)}
	if service := destinationText(r); service != "" {
		words = append(words, "--service", service)
	}

	if r.Interface != "" {
		words = append(words, "--in", r.Interface)
	}
	if !r.Expires.IsZero() {
		words = append(words, "--until", r.Expires.UTC().Format(time.RFC3339))
	}
	if r.Reason != "" {
		words = append(words, "--reason", `"`+r.Reason+`"`)
	}

	return strings.Join(words, " ")
}
