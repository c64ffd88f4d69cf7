package configfile

import (
	"strings"
	"testing"
)

// TestSecretAfterComment: a secret variable goes on after a line whose backslash stands before a comment.
func TestSecretAfterComment(t *testing.T) {
	t.Parallel()

	const text = "$P= \\ # the password\nsesame\nauth_pass $P\n"
	at := strings.Index(text, "sesame")
	for _, s := range (variables{"P": true}).secrets(text) {
		if s.from <= at && at+len("sesame") <= s.to {
			return
		}
	}

	t.Error("the second line is not masked")
}
