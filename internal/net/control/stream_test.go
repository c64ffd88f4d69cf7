package control

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/text/progress"
)

func TestStream(t *testing.T) {
	for _, row := range []struct {
		name string
		end  func() (any, error)
		want string
	}{
		{"result", func() (any, error) { return 7, nil }, "[first second] 7 <nil>"},
		{"error", func() (any, error) { return nil, errors.New("the disk is full") }, "[first second] 0 the disk is full"},
		{"panic", func() (any, error) { panic("oh") }, "[first second] 0 internal error: oh"},
	} {
		t.Run(row.name, func(t *testing.T) {
			socket := filepath.Join(t.TempDir(), "s")
			l, err := Listen(socket)
			if err != nil {
				t.Fatal(err)
			}

			shown := make(chan struct{}, 2)
			handler := Handler([]Route{{Pattern: "POST /job", Handle: func(w http.ResponseWriter, _ *http.Request) error {
				return Stream(w, func(m *progress.Meter) (any, error) {
					m.Begin("first", 0, "")
					<-shown // the client hears of it while the job runs
					m.Begin("second", 0, "")
					return row.end()
				})
			}}}, nil)

			go Serve(t.Context(), l, handler) //nolint:errcheck // the client would fail
			var steps []string
			var result int
			err = NewClient(socket, nil).Follow(t.Context(), "POST", "/job", nil, &result, func(r progress.Report) {
				steps = append(steps, r.Step)
				shown <- struct{}{}
			})

			if got := fmt.Sprint(steps, result, err); got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
		})
	}
}
