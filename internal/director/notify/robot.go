package notify

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// robotTextLimits maps each kind of web hook that is a chat robot to the maximum size of our messages, in bytes. WeCom
// accepts 2,048; the others accept 20 KB of JSON.
var robotTextLimits = map[string]int{"dingtalk": 8000, "feishu": 8000, "wecom": 2000}

// robotLimiter allows at most 10 calls in any minute. DingTalk and WeCom allow a robot 20, and two directors share it.
func robotLimiter() *rate.Limiter { return rate.NewLimiter(rate.Every(10*time.Second), 4) }

const (
	// With a backlog of more than maxBacklog messages, routine events are only counted, so that
	// alerts don't wait for them.
	maxBacklog = 4
	// lateAfter is the age from which an event's line shows its time.
	lateAfter = time.Minute
	// summaryRoom is how many bytes of a message are kept for the count of routine events.
	summaryRoom = 200
)

// robotText returns a chat message of at most limit bytes, and how many of the waiting events it
// covers. Each gets a line, except that routine events are only counted if the backlog is large.
func robotText(waiting []*notice, limit int) (text string, n int) {
	backlog := 0
	for _, m := range waiting {
		backlog += len(m.Message) + len(m.Reason)
	}

	var lines []string
	room := limit - summaryRoom
	routine := 0
	for ; n < len(waiting); n++ {
		m := waiting[n]
		if backlog > maxBacklog*limit &&
			m.Level < slog.LevelWarn &&
			m.Kind != status.KindProblem &&
			m.Kind != status.KindIncident &&
			m.Kind != status.KindVRRP {
			routine++
			continue
		}

		line := robotLine(m)
		if len(line) > room && len(lines) > 0 {
			break
		}
		if len(line) > room {
			line = strings.ToValidUTF8(line[:room], "") + "..."
		}

		lines = append(lines, line)
		room = room - len(line) - 1
	}

	if routine > 0 {
		lines = append(lines, fmt.Sprintf(`[%.100s] %d routine events, such as servers that came up, are only in "drover logs"`,
			waiting[0].router, routine))
	}

	return strings.Join(lines, "\n"), n
}

func robotLine(m *notice) string {
	line := fmt.Sprintf("[%s] %s", m.router, m.Message)
	if m.Reason != "" {
		line += ": " + m.Reason
	}
	if time.Since(m.queued) > lateAfter {
		line += " (at " + m.Time.Format(time.TimeOnly) + ")"
	}

	return line
}

// robotRequest returns the URL and JSON body that post a text message to a chat robot's web hook.
// For Feishu and DingTalk, it signs the request if the hook has a secret.
func robotRequest(hook *config.Webhook, text string, now time.Time) (address string, body any, err error) {
	if hook.Kind == "feishu" {
		message := map[string]any{"msg_type": "text", "content": map[string]string{"text": text}}
		if hook.Secret != "" {
			stamp := strconv.FormatInt(now.Unix(), 10)
			message["timestamp"] = stamp
			message["sign"] = sign(stamp+"\n"+hook.Secret, "")
		}

		return hook.URL, message, nil
	}

	body = map[string]any{"msgtype": "text", "text": map[string]string{"content": text}}
	if hook.Kind != "dingtalk" || hook.Secret == "" {
		return hook.URL, body, nil
	}

	u, err := url.Parse(hook.URL)
	if err != nil {
		return "", nil, err
	}

	stamp := strconv.FormatInt(now.UnixMilli(), 10)
	query := u.Query()
	query.Set("timestamp", stamp)
	query.Set("sign", sign(hook.Secret, stamp+"\n"+hook.Secret))
	u.RawQuery = query.Encode()

	return u.String(), body, nil
}

// sign returns the HMAC-SHA256 of text, in base64.
func sign(key, text string) string {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// robotError returns the error in a robot's response, if any. Robots answer 200, and put the result into the body.
func robotError(answer []byte) error {
	if bytes.HasPrefix(bytes.TrimSpace(answer), []byte("<")) {
		return errors.New("the answer is a web page, not a robot's: check the URL and the proxy")
	}
	return answerError(answer, true) // a relay may answer in plain text; the HTTP status decides then
}
