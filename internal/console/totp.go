package console

import (
	"bytes"
	"context"
	"encoding/base64"
	"image/png"
	"slices"
	"time"

	"github.com/pquerna/otp/hotp"
	"github.com/pquerna/otp/totp"

	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	totpStep      = 30 // seconds (RFC 6238, Section 5.2)
	recoveryCodes = 10
	qrSize        = 400 // pixels
)

// A secondFactor is a user's authenticator app. The zero value stands for none.
type secondFactor struct {
	Key      string   `json:"key"`
	LastStep int64    `json:"last_step"`
	Recovery []string `json:"recovery"` // digests of the unused codes
}

// useCode reports whether code is a valid TOTP code, and marks it as used so that it works only once. The app's clock
// may be one step off (RFC 6238, Section 5.2).
func (f *secondFactor) useCode(code string, now time.Time) bool {
	current := now.Unix() / totpStep
	for step := max(current-1, f.LastStep+1); step <= current+1; step++ {
		if hotp.Validate(normalize(code), uint64(step), f.Key) {
			f.LastStep = step
			return true
		}
	}

	return false
}

func (f *secondFactor) useRecoveryCode(code string) bool {
	i := slices.Index(f.Recovery, digest(normalize(code)))
	if i >= 0 {
		f.Recovery = slices.Concat(f.Recovery[:i], f.Recovery[i+1:]) // older snapshots share the slice
	}
	return i >= 0
}

func (c *Console) totpRoutes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern:  "POST /console/totp/key",
			Name:     "offerTOTPKey",
			Role:     control.Reader,
			ReadOnly: true,
			Summary:  "Get a new key for your authenticator app",
		}, c.offerKey),
		control.Typed(control.Op{
			Pattern: "POST /console/totp/on",
			Name:    "enableTOTP",
			Role:    control.Reader,
			Secret:  true,
			Summary: "Turn two-factor login on, end your other sessions, and get recovery codes",
		}, c.enableTOTP),
		control.Typed(control.Op{
			Pattern: "POST /console/totp/off",
			Name:    "disableTOTP",
			Role:    control.Reader,
			Secret:  true,
			Summary: "Turn two-factor login off",
		}, c.disableTOTP),
	}
}

// A TOTPKey is a new secret key for two-factor login, as text and as a QR code, to enter into an authenticator app.
type TOTPKey struct {
	Key string `json:"key"` // base32
	QR  string `json:"qr"`  // a data: URL of a PNG
}

func (c *Console) offerKey(ctx context.Context, _ control.None) (TOTPKey, error) {
	key, err := totp.Generate(totp.GenerateOpts{
		Issuer:      "Drover",
		AccountName: control.CallerOf(ctx).Name + "@" + c.options.Name,
	})
	if err != nil {
		return TOTPKey{}, err
	}

	picture, err := key.Image(qrSize, qrSize)
	if err != nil {
		return TOTPKey{}, err
	}

	var file bytes.Buffer
	if err := png.Encode(&file, picture); err != nil {
		return TOTPKey{}, err
	}

	c.sessions.with(visitOf(ctx).sessionID(), func(s *session) { s.totpKey = key.Secret() })
	return TOTPKey{key.Secret(), "data:image/png;base64," + base64.StdEncoding.EncodeToString(file.Bytes())}, nil
}

// TOTPOn is the request to turn two-factor login on. Its code proves that the user's authenticator app has the new key.
type TOTPOn struct {
	Password string `json:"password"`
	Code     string `json:"code"`
}

func (c *Console) enableTOTP(ctx context.Context, in TOTPOn) (codes []string, err error) {
	var f secondFactor
	own := visitOf(ctx).sessionID()
	name := control.CallerOf(ctx).Name

	c.sessions.with(own, func(s *session) { f.Key = s.totpKey })
	if f.Key == "" {
		return nil, control.Conflict("get a key for your authenticator app first")
	}
	if !f.useCode(in.Code, c.now()) {
		return nil, errWrongCode
	}

	for range recoveryCodes {
		code := typedSecret()
		codes = append(codes, code)
		f.Recovery = append(f.Recovery, digest(normalize(code)))
	}

	if err := c.editSelf(ctx, in.Password, func(u *account) error { u.TOTP = f; return nil }); err != nil {
		return nil, err
	}

	c.sessions.with(own, func(s *session) { s.totpKey = "" })
	c.sessions.end(func(s *session) bool { return s.User == name && s.ID != own })
	control.Did(ctx, "turned two-factor login on")

	return codes, nil
}

// TOTPOff is the request to turn two-factor login off. Its password proves that the user is at the browser.
type TOTPOff struct {
	Password string `json:"password"`
}

func (c *Console) disableTOTP(ctx context.Context, in TOTPOff) (none control.None, err error) {
	return none, c.editSelf(ctx, in.Password, func(u *account) error {
		u.TOTP = secondFactor{}
		control.Did(ctx, "turned two-factor login off")
		return nil
	})
}
