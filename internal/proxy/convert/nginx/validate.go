package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A validator finds what nginx -t refuses, also in the lines that need no translation.
type validator struct {
	whole    bool            // the file is an nginx.conf, so it declares all that it uses
	declared map[string]bool // such as "format main"
}

var inside = map[string]context{
	"events":       inEvents,
	"http":         inHTTP,
	"upstream":     inUpstream,
	"server":       inServer,
	"location":     inLocation,
	"limit_except": inLimitExcept,
	"stream":       inStream,
}

// block returns an error for the first directive in a block that nginx refuses. It writes words
// such as ON in lower case.
func (v *validator) block(parent *directive, where context) error {
	seen := map[string]bool{}
	for _, d := range parent.block {
		inOtherPlace := where&toStream != 0 &&
			!slices.ContainsFunc(forms()[d.name], func(f form) bool { return f.where&where != 0 })
		if forms()[d.name] == nil || inOtherPlace { // the grammar has only a part of the stream modules
			d.Refuse("%v", errUnknown)
			v.whole = v.whole && d.name != "include"
			continue
		}

		err := d.checkForm(where)
		if err == nil {
			err = v.checkValues(d, parent)
		}

		if key := d.identity(); err == nil && key != "" {
			if seen[key] {
				err = errors.New("the block has it already; remove one")
			}
			seen[key] = true
		}

		if err != nil {
			return d.invalid(err)
		}

		d.valid = true
		if err := v.content(d, where); err != nil {
			return err
		}
	}

	return nil
}

func (v *validator) content(d *directive, where context) error {
	switch {
	case d.name == "if" && where == inServer:
		return v.block(d, inServerIf)
	case d.name == "if":
		return v.block(d, inLocationIf)
	case d.name == "server" && where == inStream:
		return v.block(d, inStreamServer)
	case inside[d.name] != 0:
		return v.block(d, inside[d.name])
	}

	for _, e := range d.block { // the entries of a table
		alone := len(e.args) == 0 &&
			slices.Contains([]string{"hostnames", "volatile", "ranges", "proxy_recursive"}, e.name)
		if e.opens || d.name != "types" && len(e.args) != 1 && !alone {
			return e.invalid(errors.New("expected a key, a value and ;"))
		}
	}

	return nil
}

func (d *directive) invalid(err error) error {
	return fmt.Errorf("%s:%d: %q: %w", d.File, d.Line.Line, d.Keyword, err)
}

func (d *directive) checkForm(where context) error {
	i := slices.IndexFunc(forms()[d.name], func(f form) bool { return f.where&where != 0 })
	if i < 0 {
		return errors.New("it can't stand in this block; check the braces")
	}

	usage := forms()[d.name][i].usage
	if !strings.Contains(usage.Text, "<") {
		for i, arg := range d.args {
			d.args[i] = strings.ToLower(arg)
		}
	}

	switch opens := slices.Contains(withBlock, d.name) && where != inUpstream; {
	case opens && (!d.opens || !usage.Allows(d.args)):
		return fmt.Errorf("expected %s and {", usage.Text)
	case opens != d.opens || !usage.Allows(d.args):
		return fmt.Errorf("expected %s and ;", usage.Text)
	}

	return nil
}

// identity returns what no two directives of a block may share, or "".
func (d *directive) identity() string {
	switch {
	case d.name == "location":
		if kind, text := d.locationPath(); !strings.HasPrefix(kind, "~") && !strings.HasPrefix(text, "@") {
			return fmt.Sprint("location ", kind == "=", text)
		}
	case d.name == "listen":
		return "listen " + d.socket()
	case d.name == "upstream":
		return "upstream " + strings.ToLower(d.arg(0))
	case d.name == "log_format":
		return "log_format " + d.arg(0)
	case d.name == "limit_req" || d.name == "limit_req_zone" || d.name == "limit_conn_zone":
		return fmt.Sprint(d.name == "limit_req", zoneName.FindString(strings.Join(d.args, " ")))
	case d.name == "proxy_redirect" && d.arg(0) == "off":
		return d.name
	case d.name == "alias":
		return "root"
	case !slices.Contains(repeatable, d.name):
		return d.name
	}

	return ""
}

// socket names the socket of a listen.
func (d *directive) socket() string {
	address, err := listenAddress(d.arg(0))
	if err != nil {
		address = d.arg(0)
	}
	return fmt.Sprint(address, slices.Contains(d.args, "quic") || slices.Contains(d.args, "udp"))
}

var (
	guardName     = lazy.Compile(`^(allow|deny|internal|return|rewrite|include|ssl_verify_client|(auth|limit)_(basic|request|req|conn))$`)
	zoneName      = lazy.Compile(`zone=[^: ]+`)
	validHost     = lazy.Compile(`^(~.+|(\*?\.)?[^*.]+(\.[^*.]+)*\.?|([^*.]+\.)+\*|)$`)
	parenthesised = lazy.Compile(`(?s)^\(.*\)$`)
)

// checkValues checks what a usage can't say.
func (v *validator) checkValues(d, parent *directive) error {
	switch d.name {
	case "location":
		return checkNesting(d, parent)

	case "if":
		if !parenthesised.MatchString(strings.Join(d.args, " ")) {
			return errors.New("expected a condition in parentheses")
		}

	case "listen":
		key := "default " + d.socket()
		if slices.Contains(d.args, "default_server") || slices.Contains(d.args, "default") {
			if v.declared[key] {
				return errors.New("the address has a default server already")
			}
			v.declared[key] = true
		}

	case "server_name":
		if slices.ContainsFunc(d.args, func(name string) bool { return !validHost.MatchString(name) }) {
			return errors.New("expected names such as example.com, *.example.com or www.*")
		}

	case "upstream":
		if !slices.ContainsFunc(d.block, func(e *directive) bool {
			return e.name == "include" || e.name == "server" && !slices.Contains(e.args, "backup")
		}) {
			return errors.New("expected a server in it that is no backup")
		}

	case "log_format":
		v.declared["format "+d.arg(0)] = true

	case "access_log":
		// A site's file may use a format of nginx.conf, but nobody names one off, or like a guard.
		format := d.arg(1)
		isSlip := format == "off" || guardName.MatchString(format)
		unknownFormat := !v.declared["format "+format] && (v.whole || isSlip)
		if len(d.args) > 1 && (d.arg(0) == "off" || unknownFormat) {
			return errors.New("expected off, or a file with an earlier log_format, and ;")
		}

	case "resolver", "proxy_cookie_flags":
		if slices.ContainsFunc(d.args[1:], guardName.MatchString) {
			return errors.New("expected ; before the next directive")
		}

	case "proxy_pass":
		kind, text := parent.locationPath()
		hasPath := strings.Count(d.arg(0), "/") > 2 &&
			!strings.Contains(d.arg(0), "$") &&
			!strings.Contains(d.arg(0), "unix:")

		forbidsPath := parent.name == "if" || strings.HasPrefix(kind, "~") || strings.HasPrefix(text, "@")
		if hasPath && forbidsPath {
			return errors.New("expected a URL without a path in this block")
		}
	}

	return nil
}

func checkNesting(d, parent *directive) error {
	if parent.name != "location" {
		return nil
	}

	kind, text := d.locationPath()
	outerKind, outer := parent.locationPath()
	forbidsNesting := outerKind == "=" || strings.HasPrefix(outer, "@")
	outsidePrefix := !strings.HasPrefix(kind, "~") && !strings.HasPrefix(text, outer)
	if forbidsNesting || outsidePrefix {
		return fmt.Errorf("it can't be inside the location of line %d", parent.Line.Line)
	}

	return nil
}
