package configfile

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// placeholder matches the text that replaces a secret: ***7.2*** is the second secret of version 7. It reveals nothing
// about the secret, not even whether two secrets are equal.
var placeholder = lazy.Compile(`\*\*\*(\d{1,9})\.(\d{1,9})\*\*\*`)

// LargestText is the maximum size of a submitted configuration text, in bytes.
const LargestText = 8 << 20

// mostSecrets is the maximum number of placeholders in a submitted text.
const mostSecrets = 200_000

// mask replaces the secrets in a version's text with placeholders. It returns the masked text, and the secrets in
// order.
func (v variables) mask(text string, version int) (masked string, secrets []string) {
	var out strings.Builder
	at := 0
	for i, s := range v.secrets(text) {
		fmt.Fprintf(&out, "%s***%d.%d***", text[at:s.from], version, i+1)
		secrets = append(secrets, text[s.from:s.to])
		at = s.to
	}

	return out.String() + text[at:], secrets
}

// A draft is a configuration text that an API client has submitted.
type draft struct {
	sent     string // with placeholders
	text     string // with the secrets
	restored []span // the positions of the secrets in text
}

// unmask builds a draft from a submitted text (sent), by replacing each placeholder with the secret that it stands for.
// secretsOf returns the secrets of a stored version of the configuration file.
func unmask(sent string, secretsOf func(version int) []string) (draft, error) {
	d := draft{sent: sent}
	at := 0
	known := map[int][]string{}
	var out strings.Builder

	found := placeholder.FindAllStringSubmatchIndex(sent, mostSecrets+1)
	if len(found) > mostSecrets {
		return d, control.Invalid("text", "the text is too large: expected at most %d placeholders for secrets", mostSecrets)
	}

	for _, m := range found {
		version, _ := strconv.Atoi(sent[m[2]:m[3]]) // nine digits at most
		n, _ := strconv.Atoi(sent[m[4]:m[5]])

		if known[version] == nil {
			known[version] = secretsOf(version)
		}
		if n < 1 || n > len(known[version]) {
			return d, control.Invalid("text", "line %d: this director has no secret %s: write the secret itself",
				lineAt(sent, m[0]), sent[m[0]:m[1]])
		}

		out.WriteString(sent[at:m[0]])
		from := out.Len()
		out.WriteString(known[version][n-1])
		d.restored = append(d.restored, span{from, out.Len()})
		at = m[1]

		if out.Len() > LargestText {
			break
		}
	}

	d.text = out.String() + sent[at:]
	if len(d.text) > LargestText {
		return d, control.Invalid("text", "the text is too large: expected at most %d MiB", LargestText>>20)
	}

	return d, nil
}

// exposed finds a secret whose placeholder was moved to where masking would not hide it, so that a
// later reader would see it. It returns the line number of the first such secret in the draft, or
// 0.
func (d *draft) exposed(v variables) int {
	masked := v.secrets(d.text)
	for _, s := range d.restored {
		for len(masked) > 0 && masked[0].to < s.to {
			masked = masked[1:]
		}
		if len(masked) == 0 || masked[0].from > s.from {
			return lineAt(d.text, s.from)
		}
	}

	return 0
}

func lineAt(text string, offset int) int {
	return strings.Count(input.LineEnds(text)[:offset], "\n") + 1
}
