package notify

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// feishuPath is in the URL of each robot of Feishu and Lark.
const feishuPath = "/open-apis/bot/"

// A hookAnswer has the fields in which receivers report an error, although the HTTP status is 200.
type hookAnswer struct {
	ErrCode, ErrMsg           any // DingTalk and WeCom
	Punish                    any // DingTalk, in place of an error code
	Code, Msg                 any // Feishu
	StatusCode, StatusMessage any // Feishu's older form
	OK, Error                 any // Slack
	Success, Message          any
}

// answerError returns the error that the body of a successful response reports, if any. A body that
// is no JSON object reports none. Only a robot's "code" and "StatusCode" count, because other
// receivers put any number there for a success.
func answerError(body []byte, robot bool) error {
	var a hookAnswer
	_ = json.Unmarshal(body, &a)

	codes := []any{a.ErrCode}
	if robot {
		codes = append(codes, a.Code, a.StatusCode)
	}

	reason := oneLine(cmp.Or(textOf(a.ErrMsg), textOf(a.Msg), textOf(a.StatusMessage), textOf(a.Error), textOf(a.Message), "no reason given"))
	for _, code := range codes {
		if text := textOf(code); text != "" && text != "0" && text != "200" {
			return fmt.Errorf("error %s: %s", oneLine(text), reason)
		}
	}

	switch {
	case textOf(a.Punish) != "":
		return errors.New("DingTalk blocks this IP address for 5 minutes: it has made too many calls")
	case a.OK == false, a.Success == false:
		return errors.New("the answer reports a failure: " + reason)
	}

	return nil
}

// textOf returns a JSON string without its quotes, null as "", and any other value as JSON.
func textOf(value any) string {
	if text, ok := value.(string); ok || value == nil {
		return text
	}
	text, _ := json.Marshal(value) // it came from JSON
	return string(text)
}

// genericError returns the error in a generic hook's successful response, if any. Only that event may be at fault.
func (h *webhook) genericError(body []byte) error {
	err := answerError(body, strings.Contains(h.URL, feishuPath))
	if err == nil {
		return nil
	}
	return refusal{h.masked(fmt.Errorf("%w (a chat robot needs its own kind in place of generic)", err))}
}
