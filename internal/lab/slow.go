package lab

import (
	"io"
	"net/http"
	"time"
)

// A slow download from SlowPath sends SlowPiece bytes every SlowPause.
const (
	SlowPath  = "/slow"
	SlowPiece = 100
	SlowPause = 200 * time.Millisecond
)

// sendSlowly streams Pattern until the request's body ends, so the client decides how long the connection stays in use.
func sendSlowly(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	if err := control.EnableFullDuplex(); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}

	asked := make(chan struct{})
	go func() {
		defer close(asked)
		_, _ = io.Copy(io.Discard, r.Body) // a client that left is noticed below
	}()

	w.Header().Set("Content-Type", "application/octet-stream")
	ticker := time.NewTicker(SlowPause)
	defer ticker.Stop()

	for sent := 0; ; sent += SlowPiece {
		_, err := w.Write(Pattern(sent, SlowPiece))
		if err == nil {
			err = control.Flush()
		}
		if err != nil {
			return // the client left
		}

		select {
		case <-asked:
			return
		case <-ticker.C:
		}
	}
}
