package forward

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// accelState is what the X-Accel headers of servers have asked for. It outlives reroutes.
type accelState struct {
	charset string
	rate    int64     // bytes per second; 0 for no limit
	since   time.Time // when the first byte was sent at that rate
}

// readServerHeader takes from a server's header what must outlive edits and reroutes.
func (x *exchange) readServerHeader(h *message.Header) {
	if x.config.needsUpstream {
		x.request.UpstreamHeader = slices.Clone(*h)
	}
	if !isOn(x.actions.AccelRedirect) || x.auth.isSubrequest {
		return
	}

	if charset := x.accelValue(h, model.AccelCharset); httpguts.ValidHeaderFieldName(charset) {
		x.accel.charset = charset
	}

	if text := x.accelValue(h, model.AccelLimitRate); text != "" {
		rate, _ := strconv.ParseUint(text, 10, 63) // "off" means no limit too
		x.accel.rate = int64(rate)
	}
}

// accelValue returns one of model.AccelHeaders, or "" if the rule does not obey that header.
func (x *exchange) accelValue(h *message.Header, name string) string {
	if !x.actions.Obeys(name) {
		return ""
	}
	return h.Get(name)
}

// hideAccel removes the headers that are meant for the proxy. Without accel_redirect, they may be meant for a proxy
// in front.
func (x *exchange) hideAccel(h *message.Header) {
	if isOn(x.actions.AccelRedirect) && !x.out.own {
		h.DeleteFunc(func(name string) bool { return slices.Contains(model.AccelHeaders, name) })
	}
}

// accelTarget returns the path or @LABEL to which a server's response reroutes the request, or "".
func (x *exchange) accelTarget(status int, h *message.Header) string {
	to := x.accelValue(h, model.AccelRedirect)
	switch {
	case to == "" || status < http.StatusOK:
		return ""
	case x.findErrorPage(status, true) >= 0, x.withholds(status):
		return ""
	case x.auth.isSubrequest && status/100 != 2:
		return "" // a login page must not turn a refusal into consent
	}

	return to
}

// followAccel prepares the reroute that a server requests with X-Accel-Redirect, and reports whether
// there is one. The next response inherits the same headers as in nginx.
func (x *exchange) followAccel(status int, h *message.Header) bool {
	to := x.accelTarget(status, h)
	if to == "" || x.out.own {
		return false
	}

	d := &x.detour
	if label, ok := strings.CutPrefix(to, "@"); ok && x.canResend() {
		x.reroute("", label)
	} else {
		x.reroute(to, "")
		d.asGET = true
	}

	// Applications send an empty type, so that the file's own counts.
	if types := slices.Collect(h.Values("Content-Type")); len(types) > 0 && types[len(types)-1] != "" {
		h.Set("Content-Type", types[len(types)-1])
	} else {
		h.Del("Content-Type")
	}

	d.byServer = true
	d.inherit(h, "Content-Type", "Content-Disposition", "Set-Cookie", "Cache-Control", "Expires", "Accept-Ranges")

	d.spared = slices.Clone(d.inherited)
	for _, edit := range x.actions.ResponseEdits {
		if edit.Op == model.Remove {
			d.spared.Del(edit.Name)
		}
	}

	return true
}

// setCharset adds the server's or the rule's charset to a Content-Type without parameters.
func (x *exchange) setCharset(h *message.Header) {
	if x.accel.charset == "" && x.actions.Charset == "" {
		return
	}

	switch media := h.Get("Content-Type"); {
	case media == "" || strings.Contains(media, ";"):
	case x.accel.charset != "":
		h.Set("Content-Type", media+"; charset="+x.accel.charset)
	case slices.Contains(typesWithCharset, strings.ToLower(media)):
		h.Set("Content-Type", media+"; charset="+x.actions.Charset)
	}
}

// typesWithCharset are the media types to which nginx adds a charset by default.
var typesWithCharset = []string{
	"text/html", "text/xml", "text/plain", "text/javascript", "application/javascript", "application/rss+xml",
}

// pace waits until the client may have more of the body, and returns how many bytes.
func (x *exchange) pace() (int, error) {
	a := &x.accel
	if a.rate == 0 {
		return maxPerWrite, nil
	}
	if a.since.IsZero() {
		a.since = time.Now()
	}

	size := int(min(a.rate, maxPerWrite))
	due := time.Duration(float64(x.BytesOut) / float64(a.rate) * float64(time.Second))
	wait := due - time.Since(a.since)
	if wait <= 0 {
		return size, nil
	}

	if err := x.out.client.Flush(); err != nil {
		return 0, err
	}

	return size, sleep.For(x.Request.Context, wait)
}
