package traffic

const (
	// A site fails if more than half of its recent responses are 5xx, and at least leastErrors. It has recovered after
	// recovery other responses in a row.
	leastErrors = 10
	recovery    = 10
	// Short of that, a site is reported if this share of its requests is unanswered or cut off, and at least leastErrors.
	brokenPercent = 5
)

// A Symptom is the way in which a site's requests fail.
type Symptom string

// The symptoms, the worst first.
const (
	ServerErrors Symptom = "5xx"        // most clients get a 5xx
	Masked       Symptom = "masked"     // most would, but error pages change the status
	Unanswered   Symptom = "unanswered" // some requests break or time out at a server
	Cut          Symptom = "cut"        // some responses break off
)

// A Failure is a site whose recent requests fail.
type Failure struct {
	Site             string
	Pool             string // of the last request with a 5xx; empty if it had none, or the symptom is Cut
	Errors, Requests uint64 // Errors counts the requests with the symptom
	Symptom          Symptom
}

// failure returns the worst symptom in the site's recent requests. The caller holds s.mu.
func (s *site) failure(recent *counts[uint64]) (f Failure, found bool) {
	f = Failure{Site: s.name, Pool: s.errorPool, Requests: recent.requests()}
	errors := recent.classes[class5xx]

	switch {
	case s.mostlyFails(recent, errors):
		f.Symptom = ServerErrors
		f.Errors = errors
	case s.mostlyFails(recent, errors+recent.masked):
		f.Symptom = Masked
		f.Errors = errors + recent.masked
	case oftenBreaks(recent, recent.unanswered):
		f.Symptom = Unanswered
		f.Errors = recent.unanswered
	case oftenBreaks(recent, recent.cut):
		f.Symptom = Cut
		f.Errors = recent.cut
		f.Pool = ""
	}

	return f, f.Symptom != ""
}

func (s *site) mostlyFails(recent *counts[uint64], errors uint64) bool {
	responses := recent.requests() - recent.classes[classLeft]
	return errors >= leastErrors && 2*errors > responses && s.sinceError < recovery
}

func oftenBreaks(recent *counts[uint64], broken uint64) bool {
	return broken >= leastErrors && 100*broken >= brokenPercent*recent.requests()
}
