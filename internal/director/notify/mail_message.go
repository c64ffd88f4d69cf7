package notify

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config"
)

// parseAddress accepts "a@example.com" and "Name <a@example.com>". It passes on what RFC 5322 doesn't allow, such as a
// bare "root", because relays accept it.
func parseAddress(text string) mail.Address {
	if a, err := mail.ParseAddress(text); err == nil {
		return *a
	}

	name, address, found := strings.Cut(oneLine(text), "<")
	if !found {
		return mail.Address{Address: name}
	}

	return mail.Address{Name: strings.Trim(name, `" `), Address: strings.TrimRight(address, "> ")}
}

// formatAddress formats a configured mail address for a message header.
func formatAddress(text string) string {
	a := parseAddress(text)
	if a.Name == "" || !strings.Contains(a.Address, "@") {
		return a.Address
	}
	return a.String()
}

func sender(g *config.Global) string {
	if g.EmailFrom != "" {
		return g.EmailFrom
	}
	return "keepalived@" + fullHostName()
}

// fullHostName returns this host's name, with its domain if /etc/hosts has that. SMTP requires the
// domain (RFC 5321, Section 2.3.5). It doesn't ask DNS, which may be part of the failure that the
// mail reports.
func fullHostName() string {
	host, _ := os.Hostname()
	hostsOnly := &net.Resolver{
		PreferGo: true,
		Dial:     func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported },
	}

	full, err := hostsOnly.LookupCNAME(context.Background(), host)
	if err == nil && strings.HasPrefix(full, host+".") {
		return strings.TrimSuffix(full, ".")
	}

	return host
}

// formatMail returns one mail (RFC 5322) that reports a batch of events. Its subject comes from the most severe
// event.
func formatMail(g *config.Global, batch []*notice) string {
	worst := slices.MaxFunc(batch, func(a, b *notice) int { return int(a.Level - b.Level) })
	title := fmt.Sprintf("[%s] %s", worst.router, subject(&worst.Event))
	if len(batch) > 1 {
		title += fmt.Sprintf(" (and %d more)", len(batch)-1)
	}

	var to []string
	for _, address := range g.NotificationEmail {
		to = append(to, formatAddress(address))
	}

	body, encoding := encodeBody(mailBody(batch))
	var out strings.Builder
	for _, header := range [][2]string{
		{"Date", batch[0].Time.Format(time.RFC1123Z)},
		{"From", formatAddress(sender(g))},
		{"To", strings.Join(to, ", ")},
		{"Subject", strings.ReplaceAll(mime.BEncoding.Encode("utf-8", oneLine(title)), "?= =?", "?=\r\n =?")},
		{"X-Mailer", "Drover"},
		{"Message-ID", "<" + rand.Text() + "@" + fullHostName() + ">"},
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", encoding},
	} {
		out.WriteString(fold(header[0]+": "+header[1]) + "\r\n")
	}

	return out.String() + "\r\n" + body
}

func mailBody(batch []*notice) string {
	var parts []string
	for _, n := range batch {
		text := "=> " + n.Message + " <=\r\n"
		if len(batch) > 1 {
			text = n.Time.Format(time.DateTime) + " " + subject(&n.Event) + "\r\n" + text
		}
		if n.Reason != "" {
			text += n.Reason + "\r\n"
		}

		parts = append(parts, text)
	}

	return strings.Join(parts, "\r\n")
}

// maxLineLength is the length of the longest line that a mail may have, in bytes without the CRLF
// (RFC 5322, Section 2.1.1).
const maxLineLength = 998

// fold breaks a header's lines at spaces, where they are longer than maxLineLength (RFC 5322, Section 2.2.3).
func fold(header string) string {
	var out strings.Builder
	length := 0
	for i, word := range strings.Split(header, " ") {
		if i > 0 {
			word = " " + word
		}

		if i > 1 && length+len(word) > maxLineLength {
			out.WriteString("\r\n")
			length = 0
		}

		out.WriteString(word)
		length += len(word)
		if strings.HasSuffix(word, "\n") { // already folded here
			length = 0
		}
	}

	return out.String()
}

// encodeBody returns text and the name of its transfer encoding. It leaves short lines of ASCII as they are.
func encodeBody(text string) (body, encoding string) {
	needsEncoding := func(line string) bool {
		return len(line) > maxLineLength || strings.ContainsFunc(line, func(r rune) bool { return r == 0 || r > '~' })
	}
	if !slices.ContainsFunc(strings.Split(text, "\n"), needsEncoding) {
		return text, "7bit"
	}

	var out strings.Builder
	w := quotedprintable.NewWriter(&out)
	_, _ = w.Write([]byte(text)) // a strings.Builder does not fail
	_ = w.Close()

	return out.String(), "quoted-printable"
}

// oneLine replaces control characters, so that a value can't inject headers.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, text)
}
