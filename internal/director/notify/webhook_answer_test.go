package notify

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
)

// TestErrorsBehindStatus200: an event is not delivered if the body says so, whatever kind the hook has.
func TestErrorsBehindStatus200(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ kind, path, body, want string }{
		{"generic", "/robot/send", `{"errcode":40035,"errmsg":"no msgtype for SECRET-KEY"}`, "error 40035: no msgtype for *** (a chat robot"},
		{"generic", "/open-apis/bot/v2/hook/x", `{"code":19002,"msg":"params error"}`, "error 19002: params error"},
		{"generic", "/", `{"ok":false,"error":"not_authed"}`, "failure: not_authed"},
		{"generic", "/", `{"success":false,"message":{"a":1}}`, `failure: {"a":1}`},
		{"generic", "/", `{"code":10000,"ok":true,"success":[],"errcode":200}`, ""},
		{"generic", "/", `<html>`, ""},
		{"feishu", "/", `{"StatusCode":9499,"StatusMessage":"Bad Request"}`, "error 9499: Bad Request"},
		{"feishu", "/", `{"code":"InvalidToken"}`, "error InvalidToken: no reason given"},
		{"wecom", "/", `{"errcode":0,"code":1000000}`, "error 1000000"},
		{"wecom", "/", `{"errcode":"0"}`, ""},
		{"dingtalk", "/", `ok`, ""},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, c.body) }))
		t.Cleanup(server.Close)

		hook := &webhook{config.Webhook{Kind: c.kind, URL: server.URL + c.path + "?key=SECRET-KEY"}, server.Client().Transport}
		_, err := hook.send(t.Context(), []*notice{{}}, false)
		_, refused := errors.AsType[refusal](err)
		if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || refused != (c.kind == "generic")) {
			t.Errorf("%s, %s: got %v, want %q", c.kind, c.body, err, c.want)
		}
	}
}
