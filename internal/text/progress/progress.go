// Package progress reports how far a long job has come, and estimates the remaining time.
package progress

import (
	"sync"
	"time"
)

// A Report is a snapshot of a job's progress: its current step, and how much of that step is done.
type Report struct {
	Step  string  `json:"step"`                   // what it does: "unpacking files"
	Done  int64   `json:"done"`                   // of this step
	Total int64   `json:"total,omitempty"`        // 0: not known
	Unit  string  `json:"unit,omitempty"`         // Bytes, or a noun in the plural: "files"
	Left  float64 `json:"seconds_left,omitempty"` // of this step; 0: not known yet
}

// Bytes is the value of Report.Unit for a step that counts its work in bytes.
const Bytes = "bytes"

const (
	interval = 200 * time.Millisecond // minimum time between two reports of one step
	warmUp   = time.Second            // how long a step must run before its speed is good enough for an estimate
)

// A Meter tracks the progress of a job through its steps. It is safe for concurrent use. The zero Meter sends no
// reports, and a nil Meter does nothing.
type Meter struct {
	onReport func(Report)

	mu              sync.Mutex // protects what follows, and keeps the calls of onReport in order
	report          Report
	begun, reported time.Time
}

// NewMeter returns a Meter that calls onReport at the start of each step, and up to five times a second during it.
// onReport must not call the Meter's methods.
func NewMeter(onReport func(Report)) *Meter { return &Meter{onReport: onReport} }

// Begin starts a new step with total units of work. A total of 0 means unknown.
func (m *Meter) Begin(step string, total int64, unit string) {
	m.change(func() {
		m.report = Report{Step: step, Total: total, Unit: unit}
		m.begun = time.Now()
		m.reported = time.Time{}
	})
}

// Add adds n units to the work done in the current step.
func (m *Meter) Add(n int64) { m.change(func() { m.report.Done += n }) }

// Set replaces the work done and the total of the current step. It is for jobs that keep their own count, or learn
// their total late.
func (m *Meter) Set(done, total int64) {
	m.change(func() {
		m.report.Done = done
		m.report.Total = total
	})
}

// Write adds len(p) to the work done, so that a Meter can count bytes through io.TeeReader or io.MultiWriter.
func (m *Meter) Write(p []byte) (int, error) {
	m.Add(int64(len(p)))
	return len(p), nil
}

// Report returns the current progress.
func (m *Meter) Report() Report {
	if m == nil {
		return Report{}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.estimate()
}

func (m *Meter) change(change func()) {
	if m == nil {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	change()
	if m.onReport != nil && time.Since(m.reported) >= interval {
		m.reported = time.Now()
		m.onReport(m.estimate())
	}
}

// estimate returns the current report with the remaining time, assuming that the step continues at its average speed.
func (m *Meter) estimate() Report {
	r := m.report
	if spent := time.Since(m.begun); spent >= warmUp && r.Done > 0 && r.Total > r.Done {
		r.Left = spent.Seconds() * float64(r.Total-r.Done) / float64(r.Done)
	}
	return r
}
