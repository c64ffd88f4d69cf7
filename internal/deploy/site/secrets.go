package site

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"filippo.io/age"

	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// ReadSecrets reads the secret files that the site names. Its errors quote nothing from them.
func (s *Site) ReadSecrets() error {
	errs := []error{s.ReadKey(), s.Mail.readPassword()}
	for i := range s.Webhooks {
		errs = append(errs, s.Webhooks[i].read())
	}
	return errors.Join(errs...)
}

// ReadKey reads the file with the backups' keys, if the site names one.
func (b *BackupPolicy) ReadKey() error {
	if b.KeyFile == "" {
		return nil
	}

	text, err := input.ReadText(b.KeyFile, input.MaxSecret)
	if err != nil {
		return fmt.Errorf("key_file: %w", err)
	}

	identities, _ := age.ParseIdentities(bytes.NewReader(input.PlainKeys(text)))
	for _, identity := range identities {
		if key, ok := identity.(*age.X25519Identity); ok {
			b.Identities = append(b.Identities, key.String())
			b.Recipient = key.Recipient().String()
		}
	}

	if len(identities) == 0 || len(b.Identities) < len(identities) {
		return fmt.Errorf("key_file %s: expected keys that begin with AGE-SECRET-KEY-1, as age-keygen writes them", b.KeyFile)
	}

	return nil
}

// maxPassword keeps the line with the password within the 500 characters that msmtp reads.
const maxPassword = 480

func (m *Mail) readPassword() (err error) {
	if m == nil || m.PasswordFile == "" {
		return nil
	}

	if m.Password, err = input.ReadPassword(m.PasswordFile); err != nil {
		return fmt.Errorf("password_file: %w", err)
	}

	if m.Password == "" || strings.ContainsFunc(m.Password, unicode.IsControl) {
		return fmt.Errorf("password_file %s: expected a password on one line", m.PasswordFile)
	}
	if len(m.Password) > maxPassword {
		return fmt.Errorf("password_file %s: expected at most %d bytes, which is all that msmtp takes", m.PasswordFile, maxPassword)
	}

	return nil
}

// hookFile has no character that would end a quoted value in keepalived.conf, or begin a variable.
var hookFile = lazy.Compile(`^https?://[\w.~:/?@!&()*+,;=%\[\]-]+( [\w+/=.-]+)?$`)

func (h *Webhook) read() error {
	text, err := input.ReadToken(h.File)
	if err != nil {
		return fmt.Errorf("alert_webhook: %w", err)
	}

	h.Words = strings.Fields(text)
	if !hookFile.MatchString(strings.Join(h.Words, " ")) {
		return fmt.Errorf("alert_webhook %s: expected a URL such as https://chat.example.org/hook, and maybe a secret after it", h.File)
	}

	return nil
}

// SecretFiles returns the files that ReadSecrets reads.
func (s Site) SecretFiles() []string {
	files := []string{s.KeyFile}
	if s.Mail != nil {
		files = append(files, s.Mail.PasswordFile)
	}

	for _, h := range s.Webhooks {
		files = append(files, h.File)
	}

	return slices.DeleteFunc(files, func(file string) bool { return file == "" })
}
