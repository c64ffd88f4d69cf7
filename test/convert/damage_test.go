package convert

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// unimportant has lines that decide nothing, by the first word of the block or section that can have them. Damage to
// them can still swallow a guard.
var unimportant = map[string][]string{
	"location": {
		"access_log off ;", "sendfile on ;", "gzip_types text/css ;", "proxy_buffering on ;", "proxy_http_version 1.1 ;", "send_timeout 60s ;",
		"server_tokens off ;", "proxy_next_upstream error timeout ;", "default_type text/plain ;", "index index.html ;",
	},
	"frontend": {"option dontlognull", "log global", "description a site", "capture request header X-A len 9", "option http-buffer-request"},
	"backend":  {"balance roundrobin", "option http-server-close", "http-reuse safe", "timeout tunnel 1h", "option forwardfor"},
}

func (s source) padded(r *rand.Rand) (out source) {
	for _, words := range s {
		out = append(out, words)
		if unimportant[words[0]] != nil && r.IntN(2) == 0 {
			out = append(out, strings.Fields(pick(r, unimportant[words[0]]...)))
		}
	}

	return out
}

// strayLines are guards that Drover lacks, and lines that change how the following ones are read.
var strayLines = map[string][]string{
	"nginx": {
		"auth_basic staff ; auth_basic_user_file users ;", "limit_except GET { deny all ; }", "if ($cookie_beta) { return 403 ; }", "internal ;",
		"if ($request_method != get) { return 403 ; }", "if ($http_x_b ~ .*) { return 403 ; }", `location ~ ^/\w+/x { deny all ; }`,
		"return 444 ;", "include missing ;", "satisfy any ;", "break ;", "}", "server {",
	},
	"haproxy": {
		"http-request auth if { path_beg /a }", "http-response deny if { status 200 }", "http-request deny if { path_len 2 } or METH_POST",
		"http-request allow if { path_len 2 }", "http-request deny unless { method get }", "tcp-request content reject if { src 127.0.0.3 }",
		"http-request set-path /b%[path] if { path_beg /a }", "acl METH_POST method OPTIONS", "monitor-uri /a", "userlist staff", "global",
		"defaults", "defaults more", ".if 0", ".endif", ".if 1\nhttp-request deny\n.else\nhttp-request allow\n.endif",
	},
}

// damaged returns the source with one slip of the hand.
func (s source) damaged(r *rand.Rand, program string) source {
	i := r.IntN(len(s) - 1)
	line := slices.Clone(s[i])
	switch r.IntN(12) {
	case 0:
		return slices.Delete(s, i, i+1)
	case 1:
		return slices.Insert(s, pick(r, i, r.IntN(len(s))), line)
	case 2:
		s = slices.Delete(s, i, i+1)
		return slices.Insert(s, r.IntN(len(s)), line)
	case 3: // the semicolon or the line end is lost
		return slices.Replace(s, i, i+2, append(slices.DeleteFunc(line, func(word string) bool { return word == ";" }), s[i+1]...))
	case 4, 5:
		return slices.Insert(s, i, strings.Split(pick(r, strayLines[program]...), " "))
	}

	j := r.IntN(len(line))
	s[i] = slices.Replace(line, j, j+1, mistyped(r, line[j])...)
	return slices.DeleteFunc(s, func(words []string) bool { return len(words) == 0 })
}

// mistyped returns the words that take the place of one.
func mistyped(r *rand.Rand, word string) []string {
	i := r.IntN(len(word))
	sign := pick(r, `"`, `'`, `\`, "#", ";", "{", "}", "$", "!", ",", ".", "*", "(", "x", " ", "\n", "\r", "\f", "\x00", "\u00a0", `\x`, `\x00`, `\t`, `""`)
	return strings.FieldsFunc(pick(r,
		"", word+" "+word, strings.ToUpper(word), strings.ToLower(word), word[:i]+word[i+1:], word[:i]+sign+word[i:], word+sign, sign+word,
		word+" "+pick(r, "or", "and", "!", "if", "all", "-i", "--", `""`, `"$UNSET"`, `"$"`, `"${V0"`, strings.Repeat("x ", 64), strings.Repeat("x", 4096)),
	), func(c rune) bool { return c == ' ' })
}
