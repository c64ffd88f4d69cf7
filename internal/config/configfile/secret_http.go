package configfile

import (
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/redact"
)

const (
	keywordStart = `(?:^|[\s{}#!=)\x{feff}])["']?`
	modifiers    = `(?:(?:not|ignore_case|--)[ \t]+)*`
	field        = `\{[\w.-]+\}` // of a template, such as {host}
	headerWord   = `(?:` + quoted + `|` + field + `|\\\S|[^\s{}#!\\])(?:` + quoted + `|` + field + `|[^\s{}]|[{}]+[^\s{}])*`
)

var (
	// headerLine matches a keyword of the proxy, the name of a header or cookie, and its values.
	headerLine = lazy.Compile(keywordStart + `((?:add_)?(?:request_)?header|when_header|cookie)["']?[ \t]+` + modifiers +
		`(?:([\w.-]+)=|["']([\w.-]+)=([^"'\n]*)["']|(` + headerWord + `)[ \t]+` + modifiers + `)(` + headerWord + `(?:[ \t]+` + headerWord + `)*)?`)
	secretInResponse = lazy.Compile(`(?i)authorization|cookie|token|secret|key|\$`)
	onlyField        = lazy.Compile(`^["']?` + field + `["']?$`)
	requestKeyword   = lazy.Compile(keywordStart + `request["']?[ \t]+`)
)

// inHeaders returns the positions of the secret values of headers and cookies in a line.
func inHeaders(line string) (found []span) {
	if !strings.Contains(line, "header") && !strings.Contains(line, "cookie") {
		return nil
	}

	for _, m := range headerLine.FindAllStringSubmatchIndex(line, -1) {
		group := func(n int) string { return line[max(m[2*n], 0):max(m[2*n+1], 0)] }
		name := group(2) + group(3) + strings.Trim(group(5), `"'`)
		secret := true
		if keyword := group(1); keyword == "header" || keyword == "add_header" {
			secret = secretInResponse.MatchString(name)
		} else if keyword != "cookie" {
			secret = redact.SecretHeader(name)
		}

		for _, n := range []int{4, 6} {
			if secret && group(n) != "" && !onlyField.MatchString(group(n)) {
				found = append(found, span{m[2*n], m[2*n+1]})
			}
		}
	}

	return found
}

// inRequests returns the position of each check's request in a line that has a secret.
func inRequests(line string) (found []span) {
	if !strings.Contains(line, "request") {
		return nil
	}

	end := 0
	for _, m := range requestKeyword.FindAllStringIndex(line, -1) {
		if m[1] <= end {
			continue
		}

		text := values.FindString(line[m[1]:])
		end = m[1] + len(text)
		if redact.Request(text) != text {
			found = append(found, span{m[1], end})
		}
	}

	return found
}
