package load

import "time"

// A Sample is one finished request.
type Sample struct {
	Due      time.Duration // when it was due, from the start of the test
	Wait     time.Duration // from then until it was sent
	Latency  time.Duration // from when it was due until its answer was complete, or it failed
	Status   int           // 0 without a complete answer
	Bytes    uint64        // of the answer's body
	Cause    Cause         // empty if it succeeded
	Detail   string        // the error's text, for TLS, Other and some timeouts
	Server   string        // the value of Options.ServerHeader
	Location string        // the value of the Location header
}

// A Result is what one test has measured. Its JSON is a stable interface.
type Result struct {
	Started     time.Time     `json:"started"`
	Rate        int           `json:"rate"`        // requests per second, as asked for
	Duration    time.Duration `json:"duration_ns"` // as asked for, or until the interrupt
	Interrupted bool          `json:"interrupted"`

	Requests  uint64 `json:"requests"`  // finished: Succeeded and Failed
	Succeeded uint64 `json:"succeeded"` // with a complete answer, and a status below 400
	Failed    uint64 `json:"failed"`
	// Unfinished counts the requests that were due and had not ended at the interrupt.
	Unfinished uint64 `json:"unfinished"`
	// Resent counts how often a request was sent again, because the server had closed a reused
	// connection without an answer.
	Resent uint64 `json:"resent,omitzero"`
	// Throughput is the successful requests per second.
	Throughput      float64 `json:"throughput"`
	Bytes           uint64  `json:"bytes"`            // of the answers' bodies
	Connections     uint64  `json:"connections"`      // established
	PeakConnections int     `json:"peak_connections"` // the most requests in flight
	MaxConnections  int     `json:"max_connections"`  // their limit

	// Latency counts from when a request was due. It covers the requests that succeeded or timed out.
	Latency Percentiles `json:"latency"`
	// Response is the same from when a request was sent, as wrk and ab measure it.
	Response Percentiles `json:"response_time"`

	Statuses map[int]uint64 `json:"statuses"`
	Errors   []Failure      `json:"errors"`             // the most frequent first
	Redirect string         `json:"redirect,omitempty"` // where the first redirect led
	Servers  []Share        `json:"servers"`            // by name; empty if unknown
	Seconds  []Second       `json:"seconds"`
}

// FailedShare returns the share of the finished requests that failed, from 0 to 1.
func (r *Result) FailedShare() float64 { return float64(r.Failed) / float64(max(1, r.Requests)) }

// Count returns the number of requests that failed for the cause.
func (r *Result) Count(cause Cause) uint64 {
	for _, f := range r.Errors {
		if f.Cause == cause {
			return f.Count
		}
	}
	return 0
}

// A Failure counts the requests that failed for one cause.
type Failure struct {
	Cause Cause  `json:"cause"`
	Count uint64 `json:"count"`
	Text  string `json:"text"` // the cause in plain words, with the details of the first such error
}

// A Share is the part of the load that one server got.
type Share struct {
	Server  string  `json:"server"`
	Machine string  `json:"machine,omitempty"` // its name, if its agent reports to the director
	Count   uint64  `json:"count"`             // of answers, or of connections if a director counted
	Share   float64 `json:"share"`             // 0 to 1
	// Latency is present if a response header names the server.
	Latency *Percentiles `json:"latency,omitempty"`
}

// A Second summarizes the requests that were due in one second of the test.
type Second struct {
	Succeeded uint64        `json:"succeeded"`
	Failed    uint64        `json:"failed"`
	P50       time.Duration `json:"p50_ns"`
	P99       time.Duration `json:"p99_ns"`
	Max       time.Duration `json:"max_ns"`
}

// Progress describes a running test.
type Progress struct {
	Elapsed   time.Duration
	Requests  uint64        // finished so far
	Failed    uint64        // so far
	Waiting   uint64        // due, and not finished
	Succeeded uint64        // since the previous Progress
	P99       time.Duration // since the previous Progress
}
