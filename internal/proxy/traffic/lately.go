package traffic

import "time"

// HadRequests reports whether any request has ended within a span before a time. It counts in whole minutes, so it may
// forget a request up to a minute early. The span is at most an hour.
func (m *Meter) HadRequests(at time.Time, span time.Duration) bool {
	now := at.Sub(m.started)
	for _, s := range m.sites.Load().list {
		if s.hadRequests(now, span) {
			return true
		}
	}

	return false
}

func (s *site) hadRequests(now, span time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.activity == nil {
		return false
	}

	s.advance(now)

	current := int(s.last / time.Minute)
	first := max(current-int(span/time.Minute)+1, 0)
	for minute := first; minute <= current; minute++ {
		if s.history[minute%historyMinutes].requests > 0 {
			return true
		}
	}

	return false
}
