package daemon

import (
	"log/slog"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/net/control"
)

// recorder returns a function that appends a change made through the API to the agent's audit files. If the change
// succeeded, the function also emits an event.
func (d *Daemon) recorder() func(control.Change) {
	files := audit.In(filepath.Join(d.options.State, "agent"))
	return func(c control.Change) {
		err := files.Add(c)
		if c.Error != "" {
			return
		}

		e := Event{State: "CHANGED", Message: c.Name + " (" + c.From + ") " + c.What}
		if c.Reason != "" {
			e.Message += ": " + c.Reason
		}
		if err != nil {
			e.State = "UNAUDITED"
			e.Level = slog.LevelError
			e.Message = e.Message + ", but the audit file can't be written: " + err.Error()
		}

		d.emit("agent", e)
	}
}
