package keyword

// Status says how far Drover supports a keyword of keepalived. Drover's own keywords are all Acted.
type Status int

const (
	Acted   Status = iota
	Noted          // accepted, with the row's Help as a note on why it does nothing
	Refused        // reported, with the row's Help as the error
)

// String returns the status as the page of keywords writes it.
func (s Status) String() string {
	switch s {
	case Noted:
		return "does nothing"
	case Refused:
		return "refused"
	default:
		return "acted on"
	}
}
