package console

import (
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// The names of the console's cookies. Because of the prefix __Host-, browsers accept them only over
// HTTPS, and only from this very host.
//
// Ports don't separate cookies (RFC 6265, Section 8.5), so consoles under one host name would overwrite each other's.
// Each cookie therefore has a twin whose name ends with the console's own suffix. The plain name is for scripts.
const (
	sessionCookie = "__Host-drover-session"
	deviceCookie  = "__Host-drover-device"
)

// cookieSuffix returns a text that differs between consoles, and stays the same through restarts.
// The port would not do, because tunnels and proxies change it.
func cookieSuffix(o Options) string {
	machine, _ := os.ReadFile("/etc/machine-id") // without it, the name tells machines apart
	state, _ := filepath.Abs(o.State)
	return "-" + digest(o.Name + "\n" + state + "\n" + string(machine))[:8]
}

// cookie returns the value of this console's cookie, or else of the one with the plain name.
func (v *visit) cookie(name string) string {
	for _, name := range []string{name + v.cookieSuffix, name} {
		if c, err := v.r.Cookie(name); err == nil {
			return c.Value
		}
	}
	return ""
}

// setCookie sets a cookie under both names. With a lifetime of 0, it lasts until the browser closes.
func (v *visit) setCookie(name, value string, life time.Duration) {
	v.writeCookie(name, value, life)
	v.writeCookie(name+v.cookieSuffix, value, life)
}

// deleteCookie deletes a cookie. It leaves the plain name alone if another console has set it since.
func (v *visit) deleteCookie(name string) {
	if plain, err := v.r.Cookie(name); err == nil && plain.Value == v.cookie(name) {
		v.writeCookie(name, "", -time.Second)
	}
	v.writeCookie(name+v.cookieSuffix, "", -time.Second)
}

func (v *visit) writeCookie(name, value string, life time.Duration) {
	http.SetCookie(v.w, &http.Cookie{
		Name:     name,
		Value:    value,
		Path:     "/",
		MaxAge:   int(life.Seconds()),
		Secure:   true,
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	})
}
