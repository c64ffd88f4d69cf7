package configfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// rootKeyword matches keywords that name a program, a file or a user. It is broad on purpose, to cover the keywords
	// that have no effect yet. role reads a password file.
	rootKeyword = lazy.Compile(`script|fifo|^notify|file$|_dir$|_directory$|_path$|^(quorum_up|quorum_down|user|process|role|umask|instance|net_namespace|\w+_rt_priority)$`)
	// harmless keywords look privileged, but only refer to something else or hold text for a server.
	harmless = []string{
		"vrrp_script", "track_script", "track_file", "vrrp_track_file", "notify_priority_changes",
		"path", "regex", "request", "receive", "passwd", "password", "auth_pass", "webhook", "alerts", "mass_failure_guard",
	}
	// nameLists are blocks whose lines begin with a name, not with a keyword.
	nameLists = []string{"track_script", "track_file", "track_process", "track_interface", "track_bfd", "group", "notification_email"}
	// destination has the keywords that say where a check sends its password.
	destination = []string{"connect_ip", "connect_port", "bindto", "bind_if", "fwmark", "check_via", "tls"}
)

// privileged reports whether a statement makes root run, read or write something, or sets whom the director trusts.
func privileged(parents []*syntax.Statement, s *syntax.Statement) bool {
	switch n := len(parents); {
	case slices.Contains(harmless, s.Keyword()), n == 2 && slices.Contains(nameLists, parents[1].Keyword()):
		return false

	case inSites(append(parents[:n:n], s)):
		if n > 1 && parents[1].Keyword() == "site" {
			return privilegedInSite(parents[n-1], s)
		}

		// A source's server gets the token, and decides where clients are sent.
		inDiscover := n > 2 && parents[2].Keyword() == "discover"
		if s.Keyword() == "sorry_page" || inDiscover || reachesInside(s) {
			return true
		}

	case n > 0 && (parents[0].Keyword() == "drover" || parents[0].Keyword() == "SSL"):
		return true
	}

	return rootKeyword.MatchString(s.Keyword()) || slices.ContainsFunc(s.Words, func(word string) bool {
		return strings.HasPrefix(word, "/") || word == "encap" // "ip route ... encap bpf" loads a program
	})
}

// inSites reports whether nested statements, the outermost first, lead into a site or pool of the proxy.
func inSites(nested []*syntax.Statement) bool {
	inDrover := len(nested) > 1 && nested[0].Keyword() == "drover"
	return inDrover && (nested[1].Keyword() == "site" || nested[1].Keyword() == "pool")
}

// privilegedInSite reports whether a line of a site names a file, or peers to trust. Its other words that begin with a
// slash are paths of URLs.
func privilegedInSite(parent, s *syntax.Statement) bool {
	values := s.Values()
	switch s.Keyword() {
	case "certificate":
		return !slices.Equal(values, []string{"auto"})
	case "listen": // an escape can spell any word
		onUnixSocket := len(values) > 0 && strings.HasPrefix(values[0], "unix:")
		return slices.Contains(values, "accept_proxy") || strings.Contains(s.Text, `\`) || onUnixSocket
	case "try_files":
		return slices.Contains(values, "in") || strings.Contains(s.Text, `\`)
	case "basic_auth": // an escape can end the realm early
		return len(values) > 1 || strings.Contains(s.Text, `\`)
	case "status":
		plainCode := len(values) < 1 || strings.Trim(values[0], "0123456789") == ""
		inlineBody := len(values) < 2 || values[1] == "text" || values[1] == "template"
		return !plainCode || !inlineBody
	}

	return s.Keyword() == "error_page" || slices.ContainsFunc([]string{s.Keyword(), parent.Keyword()}, func(word string) bool {
		return word == "files" || strings.HasPrefix(word, "fastcgi") // a parameter can make PHP run any code
	})
}

// reachesInside reports whether a line of a pool names a Unix socket, which may be any local
// program's, or runs scripts.
func reachesInside(s *syntax.Statement) bool {
	switch s.Keyword() {
	case "real_server", "sorry_server", "protocol":
		return strings.Contains(s.Text, `\`) ||
			slices.ContainsFunc(s.Values(), func(v string) bool {
				return strings.HasPrefix(v, "unix:") || v == "fastcgi"
			})
	}

	return false
}

// stockRole is the key that all claims of isStockRole share: once root has written one, others may add servers.
const stockRole = "role"

// isStockRole reports whether s is the role line of a MYSQL_CHECK that logs in with the account and the password file
// of "drover mariadb init". That password is random, and without TLS a check proves it and never sends it.
func isStockRole(parents []*syntax.Statement, block []syntax.Statement, s *syntax.Statement) bool {
	if s.Keyword() != "role" || len(parents) == 0 || parents[len(parents)-1].Keyword() != "MYSQL_CHECK" {
		return false
	}

	return !slices.ContainsFunc(block, func(other syntax.Statement) bool {
		word := other.Keyword()
		changesLogin := word == "passwd" || word == "password" || word == "tls"
		return changesLogin || word != "role" && privileged(parents, &other)
	})
}

// A claim is a statement that only root may add or change. Its key hashes the statement and its context, such as the
// enclosing blocks, so a statement that moves elsewhere is a different claim.
type claim struct {
	key       string
	statement *syntax.Statement
}

// claims holds the statements of one configuration that only root may add or change, by kind.
type claims struct {
	lines   []claim // each privileged statement
	blocks  []claim // each block's privileged statements as one claim: without its user line, a script may run as root
	global  string  // a hash of the privileged statements that apply to the whole configuration, in order
	secrets []claim // each statement with a secret in it
}

// deepest is the maximum nesting depth of blocks that collect accepts.
const deepest = 16

// collect adds to c the statements that only root may add or change, from a block and its nested blocks. masked is the
// same block, parsed with the secrets masked. A statement that differs between the two contains a secret, even if the
// secret came through variables.
func (c *claims) collect(parents []*syntax.Statement, place, sentTo string, block, masked []syntax.Statement) error {
	if len(block) != len(masked) || len(parents) > deepest {
		return errOpaque
	}

	var own, target strings.Builder
	var first *syntax.Statement

	for i := range block {
		if slices.Contains(destination, block[i].Keyword()) {
			fmt.Fprintf(&target, "%q", block[i].Words)
		}
	}

	sentTo = digest(sentTo + target.String()) // a url is a block in its check
	for i := range block {
		s := &block[i]
		key := digest(fmt.Sprintf("%s%q%q%v", place, s.Words, s.Escaped(), s.HasBlock))
		if !slices.Equal(s.Words, masked[i].Words) {
			c.secrets = append(c.secrets, claim{key + sentTo, &masked[i]})
		}

		if isStockRole(parents, block, s) {
			c.lines = append(c.lines, claim{stockRole, &masked[i]})
		} else if privileged(parents, s) {
			c.lines = append(c.lines, claim{key, &masked[i]})
			own.WriteString(key)
			if first == nil {
				first = &masked[i]
			}
		}

		if err := c.collect(append(parents, s), key, sentTo, s.Block, masked[i].Block); err != nil {
			return err
		}
	}

	switch {
	case first == nil:
	case len(parents) == 0 || slices.Contains([]string{"global_defs", "drover", "SSL"}, parents[0].Keyword()) && !inSites(parents):
		c.global = digest(c.global + own.String())
	case parents[len(parents)-1].Keyword() == "MYSQL_CHECK": // it sends what a file holds
		c.blocks = append(c.blocks, claim{own.String() + sentTo, first})
	default:
		c.blocks = append(c.blocks, claim{own.String(), first})
	}

	return nil
}

// added returns the first root-only statement in the new list (is) that the old list (was) lacks, or nil.
func added(was, is []claim) *syntax.Statement {
	known := map[string]bool{}
	for _, c := range was {
		known[c.key] = true
	}

	for _, c := range is {
		if !known[c.key] {
			return c.statement
		}
	}

	return nil
}
