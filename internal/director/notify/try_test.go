package notify

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
)

func TestTry(t *testing.T) {
	t.Parallel()

	if _, err := Try(t.Context(), new(config.Config)); err == nil {
		t.Error("no receiver counts as success")
	}

	address, messages := mailServer(t, "")
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()

	c := mailConfig(address)
	c.Global.NotificationEmail = []string{"a@example.org", "b@example.org"}
	c.Drover.Webhooks = []config.Webhook{{Kind: "generic", URL: hook.URL + "/secret-token"}}

	got, err := Try(t.Context(), c)
	if err != nil || len(got) != 3 || got[0] != (Delivery{Receiver: "mail to a@example.org"}) ||
		!strings.Contains(got[2].Error, "404") || strings.Contains(got[2].Receiver, "secret") {
		t.Fatalf("got %v, %v", got, err)
	}

	mail := <-messages
	if !strings.Contains(mail, "This is a test") || strings.Contains(mail, "a@example.org") == strings.Contains(mail, "b@example.org") {
		t.Errorf("got the mail %s", mail)
	}
}
