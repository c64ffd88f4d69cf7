package convert

import (
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// few hides the part of a count that depends on the scheduler's order.
func few(n int) string {
	if n > 3 {
		return "many"
	}
	return fmt.Sprint(n)
}

// An outage is a play of many requests, of which a server fails each in the same way.
type outage struct {
	Method string
	Faults []string // by server: a failure, "refusing", "unreachable", or empty
}

func (o outage) run(s *scene) report {
	s.listen(func(v *visit, _ int) string { return o.Faults[v.server] }, o.Faults...)
	return s.tally(o.Method)
}

// tally counts the responses to a series of requests, and the servers' shares.
func (s *scene) tally(method string) report {
	counts := map[string]int{}
	r := report{}

	for range 18 {
		counts["response "+s.get(method)]++
	}

	for _, v := range s.settled() {
		counts[fmt.Sprint("server ", v.server+1)]++
	}

	for aspect, n := range counts {
		r[aspect] = few(n)
	}

	return r
}

// A recovery is a play in which the first server fails one request. It tells whether that server gets another.
type recovery struct{ Fault string }

func (c recovery) run(s *scene) report {
	got := 0
	s.listen(func(v *visit, _ int) string {
		if v.server == 0 {
			got++
			if got == 1 {
				return c.Fault
			}
		}

		return ""
	})

	back := false
	for end := time.Now().Add(2 * s.pause); !back && time.Now().Before(end); time.Sleep(s.pause / 50) {
		s.get("GET")
		s.locked(func() { back = got > 1 })
	}

	return report{"the server returns": fmt.Sprint(back)}
}

// A checkup is a play in which the servers answer all requests well, but not all checks.
type checkup struct{ Answers []string } // to the checks, by server

func (c checkup) run(s *scene) report {
	checks := make([]int, len(c.Answers))
	s.listen(func(v *visit, _ int) string {
		if v.URL.Path != "/health" {
			return ""
		}
		checks[v.server]++
		return c.Answers[v.server]
	})

	var first *visit
	must.Eventually(s.t, "each server has had more checks than it may fail", func() (done bool) {
		s.locked(func() {
			done = slices.Min(checks) > 3
			if done {
				first = s.checks[0]
			}
		})

		return done
	})

	r := s.tally("GET")
	r["check"] = fmt.Sprintln(first.Method, first.RequestURI, first.Host, first.UserAgent(), first.Header["Accept"])
	return r
}

// A series is a play of four requests to one server. It tells which connections carry them.
type series struct {
	Method           string
	Pause, Reconnect bool // of the client, before the third request
}

func (c series) run(s *scene) report {
	s.listen(func(*visit, int) string { return "" })
	r := report{}
	w := s.dial()
	for i := range 4 {
		if i == 2 && c.Pause && !w.stall() || i == 2 && c.Reconnect {
			r["client's connections"] += "| "
			w.Close()
			w = s.dial()
		}

		head, _, _ := exchange{Method: c.Method}.message()
		fmt.Fprint(w, head)

		text, response := w.response(c.Method)
		r["responses"] += text + ", "
		r["client's connections"] += "request "
		if response == nil || response.Close {
			r["client's connections"] += "| "
			w = s.dial()
		}
	}

	for _, v := range s.settled() {
		r["server's connections"] += fmt.Sprint(v.connection)
	}

	return r
}

// A tunnel is a play of an upgraded connection that falls silent.
type tunnel struct{}

func (tunnel) run(s *scene) report {
	s.listen(func(*visit, int) string { return "upgrade" })
	w := s.dial()
	fmt.Fprint(w, "GET / HTTP/1.1\r\nHost: one.example\r\nConnection: upgrade\r\nUpgrade: chat\r\n\r\n")
	response, _ := w.response("GET")
	later, _ := w.in.ReadString('\n')
	return report{"response": response, "after the silence": later}
}
