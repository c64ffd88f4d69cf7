// Package redact finds passwords and tokens in command lines and URLs, by the words around them. It can't detect a
// secret that stands alone, such as the second argument of a script.
package redact

import (
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

const (
	name = `(?i:[\w.-]*(?:password|passwd|passphrase|pwd|secret|token|apikey|accesskey|secretkey|signature|credentials?)|(?:[\w.-]*[_.-])?(?:pass|key|auth|sig|sign))`
	// bare matches an unquoted value. It stops before a quote or brace that closes the surrounding text.
	bare  = `((?:\$\{[^}]*\}|\\[^"'\n]|\}+[^\s"'}]|[^\s"'}\\])+)`
	value = `(?:'([^'\n]+)'|\\"([^"\n]+)\\"|"([^"\n]+)"|['"]?` + bare + `)`
	gap   = `[ \t]+`
	// options matches the text between a program's name and one of its options.
	options = `\b[^|;\n]*?[ \t]['"]?`
)

// patterns match secrets: each capture group is one secret. A pattern runs only on lines that contain its hint, which
// saves most of the work on a large file.
var patterns = []struct {
	hint string
	*lazy.Regexp
}{
	{"=", lazy.Compile(`[?&]` + name + `=((?:\$\{[^}]*\}|[^\s"'&}\\])+)`)},
	{"=", lazy.Compile(`(?:^|[\s"'=])` + name + `=` + value)},
	{"--", lazy.Compile(`[ \t]--` + name + gap + value)},
	{"://", lazy.Compile(`://[^\s/:@"']*:([^\s/"']+)@`)},
	{"://", lazy.Compile(`(?:hooks\.slack\.com/\w+/|api\.telegram\.org/bot|/api/webhooks/|/bot/v2/hook/)` + bare)},
	{":", lazy.Compile(`(?i:authorization:[ \t]*(?:\w+` + gap + `)?|(?:\b|\\n)x-` + name + `:[ \t]*|(?:["']|\\n|\n)` + name + `:` + gap + `)` + bare)},
	{":", lazy.Compile(`(?i:cookie:)` + gap + `([^"'\\\r\n]+)`)},
	{`"`, lazy.Compile(`"` + name + `\\?"[ \t]*:[ \t]*\\?"((?:[^"\\\n]|\\[^"\n])+)`)}, // JSON
	{"$", lazy.Compile(`(\$(?:[156y]|2[abxy]|apr1)\$[^\s"']{20,})`)},                  // a hash of crypt(3)
	{"}", lazy.Compile(`(\{(?:S?SHA|PLAIN)\}[^\s"']+)`)},
	{"-p", lazy.Compile(`(?:mysql|mariadb)\w*` + options + `-p` + value)},
	{"-p", lazy.Compile(`(?:sshpass|check_mysql|check_pgsql|mongo|mongosh)` + options + `-p[ \t]*` + value)},
	{"-a", lazy.Compile(`redis-cli` + options + `-a` + gap + value)},
	{"-a", lazy.Compile(`check_(?:http|curl)` + options + `(?:-a|--authorization=?)[ \t]*[^\s:]*:` + value)},
	{"-w", lazy.Compile(`ldap(?:search|whoami|compare)` + options + `-w[ \t]*` + value)},
	{"snmp", lazy.Compile(`snmp(?:get|walk|trap)` + options + `-c[ \t]*` + value)},
	{"-u", lazy.Compile(`curl` + options + `(?:-u|--user)[ \t]*[^\s:]*:` + value)},
}

// A Span is the byte range of a secret in a line, without its quotes. To is exclusive.
type Span struct{ From, To int }

// Find returns the secrets of one line, ordered by their start. They may overlap.
func Find(line string) (found []Span) {
	for _, p := range patterns {
		if !strings.Contains(line, p.hint) {
			continue
		}

		for _, m := range p.FindAllStringSubmatchIndex(line, -1) {
			for group := range slices.Chunk(m[2:], 2) {
				if group[0] >= 0 {
					found = append(found, Span{group[0], group[1]})
				}
			}
		}
	}

	slices.SortFunc(found, func(a, b Span) int { return a.From - b.From })
	return found
}

// URL returns a URL or its path with each secret replaced by ***.
func URL(text string) string { return hide(text, Find(text)) }

// login matches the commands by which Redis, SMTP, POP3, FTP and IMAP log in. A line ends as in a
// file, or as it is sent.
var login = lazy.Compile(`(?i:(?:^|[\s"']|\\n)(?:auth|pass|login))` + gap)

// Request returns the text that a check sends to a server, with *** from its first secret on.
func Request(text string) string {
	end := len(text)
	if m := login.FindStringIndex(text); m != nil {
		end = m[1]
	}

	if found := Find(text); len(found) > 0 {
		end = min(end, found[0].From)
	}

	if end < len(text) {
		return text[:end] + "***"
	}

	return text
}

var everydayHeader = lazy.Compile(`(?i)^(?:host|accept(?:-\w+)?|content-\w+|user-agent|origin|referer|upgrade|connection|cache-control|` +
	`forwarded|x-forwarded-(?:for|host|port|proto|prefix|ssl)|x-real-ip|x-request-id|x-requested-with)$`)

// SecretHeader reports whether the value of a request's header may be a secret. A CDN proves itself
// by a header of any name.
func SecretHeader(name string) bool { return !everydayHeader.MatchString(name) }

// Command joins a program's arguments with spaces, and replaces each secret with ***. It hides the rest of the argument
// too, because a secret may contain spaces.
func Command(args []string) string {
	line := strings.Join(args, " ")
	found := Find(line)
	end := -1
	for i := range found {
		for ; end < found[i].To; args = args[1:] {
			end += 1 + len(args[0])
		}
		found[i].To = end
	}

	return hide(line, found)
}

func hide(text string, found []Span) string {
	var out strings.Builder
	at := 0
	for _, s := range found {
		if s.From >= at {
			out.WriteString(text[at:s.From] + "***")
		}
		at = max(at, s.To)
	}

	return out.String() + text[at:]
}
