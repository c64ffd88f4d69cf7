package director

import (
	"context"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/net/checker"
)

func TestDoctorRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asked := make(chan *checker.Visit, 9)
		finish := make(chan struct{})
		routes := routesFor(func(_ context.Context, v *checker.Visit) (*examine.Report, error) {
			asked <- v
			<-finish
			if v != nil {
				return nil, errors.New("examined " + v.URL)
			}
			return &examine.Report{Machine: "lvs1"}, nil
		})

		post := func(route int, body, want string) {
			w := httptest.NewRecorder()
			r := httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader(body))
			r.Header.Set("Content-Type", "application/json")

			err := routes[route].Handle(w, r)
			got := w.Body.String()
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", body, got, want)
			}
		}

		go post(0, "", "lvs1")
		go post(0, "", "lvs1")
		go post(1, `{"url":"http://a/"}`, "examined http://a/")
		synctest.Wait()
		post(1, `{"url":"http://b/"}`, "another request")
		post(1, `{"url":"/"}`, "expected a URL")
		close(finish)
		synctest.Wait()
		if len(asked) != 2 {
			t.Errorf("%d examinations, want 2", len(asked))
		}

		post(1, `{"url":"http://b/"}`, "examined http://b/")
	})
}
