package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/drover-lvs/drover/internal/text/progress"
)

// A streamed is one JSON line of a streamed response. Any number of lines carry progress, and the last line carries the
// result or the error.
type streamed struct {
	Progress *progress.Report `json:"progress,omitempty"`
	Result   json.RawMessage  `json:"result,omitempty"`
	Error    string           `json:"error,omitempty"`
}

// Stream runs a long job, and writes its progress and then its result or error to w as JSON lines. Client.Follow reads
// them.
func Stream(w http.ResponseWriter, job func(*progress.Meter) (result any, err error)) error {
	w.Header().Set("Content-Type", JobMedia)
	send := func(line streamed) { // a client that is gone misses nothing
		_ = json.NewEncoder(w).Encode(line)
		_ = http.NewResponseController(w).Flush()
	}

	reports := make(chan progress.Report, 64)
	ended := make(chan streamed, 1)

	meter := progress.NewMeter(func(r progress.Report) {
		select {
		case reports <- r:
		default: // a client that does not read must not hold the job up
		}
	})

	go func() { ended <- outcome(job, meter) }()

	for {
		select {
		case r := <-reports:
			send(streamed{Progress: &r})
		case last := <-ended:
			for range len(reports) {
				send(streamed{Progress: new(<-reports)})
			}
			send(last)
			return nil
		}
	}
}

// outcome runs a job and returns the last line of its stream. It turns a panic into an error, so that, as in any
// handler, only the request fails and not the daemon.
func outcome(job func(*progress.Meter) (any, error), meter *progress.Meter) (last streamed) {
	defer func() {
		if fault := recover(); fault != nil {
			last = streamed{Error: fmt.Sprintf("internal error: %v", fault)}
		}
	}()

	result, err := job(meter)
	if err == nil {
		last.Result, err = json.Marshal(result)
	}
	if err != nil {
		last.Error = err.Error()
	}

	return last
}

// Follow sends a request for a long job, and reads the JSON lines that Stream writes in response.
// It passes each progress report to the function show. At the end it returns the job's error, or
// decodes its outcome into result, which may be nil.
func (c *Client) Follow(ctx context.Context, method, path string, body, result any, show func(progress.Report)) error {
	answer, err := c.Open(ctx, method, path, body)
	if err != nil {
		return err
	}
	defer answer.Close()

	for lines := json.NewDecoder(answer); ; {
		var line streamed
		switch err := lines.Decode(&line); {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return errors.New("the daemon stopped before the job was done: look at its log")
		case line.Progress != nil:
			show(*line.Progress)
		case line.Error != "":
			return errors.New(line.Error)
		case result == nil:
			return nil
		default:
			return json.Unmarshal(line.Result, result)
		}
	}
}
