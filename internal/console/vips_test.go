package console

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
)

func answer(pattern, text string) control.Route {
	return control.Route{Pattern: pattern, Handle: func(w http.ResponseWriter, _ *http.Request) error {
		_, err := io.WriteString(w, text)
		return err
	}}
}

func TestLearnsVIPs(t *testing.T) {
	t.Parallel()

	vrrp := answer("GET /v1/vrrp", `[{"addresses":["192.0.2.100"]}]`)
	for want, routes := range map[string][]control.Route{
		"&[192.0.2.100 198.51.100.100]": {vrrp, answer("GET /v1/bgp/routes", `[{"vip":"198.51.100.100"}]`)},
		"&[192.0.2.100]":                {vrrp}, // an older director
	} {
		s := newSite(t, routes...)
		s.learnVIPs(t.Context())
		equal(t, "the VIPs", want, fmt.Sprint(s.vips.Load()))
	}
}

func TestNoAnswerOnAVIP(t *testing.T) {
	t.Parallel()

	for priority, answers := range map[int]bool{100: false, 255: true} {
		s := newStillSite(t, answer("GET /v1/vrrp", fmt.Sprintf(`[{"addresses":["127.0.0.1"],"priority_configured":%d}]`, priority)))
		s.learnVIPs(t.Context())
		s.learnVIPs(t.Context())
		equal(t, fmt.Sprint("answers at priority ", priority), answers, s.shakes(selfSignedFile, 0))
		equal(t, "the log says why, once", !answers, strings.Count(s.text("log"), "--on-vips") == 1)
	}
}
