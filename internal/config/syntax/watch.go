package syntax

// A Watcher observes a configuration while it is parsed. An error from one of its methods aborts the parsing.
type Watcher interface {
	// Text is called with the text of each file, and returns the text to parse instead.
	Text(path, text string) string
	// Line is called with each line without its comment, and again after each step of its expansion.
	Line(at Position, line string) error
	// Include is called before an include line looks for its files.
	Include(at Position, pattern string) error
}

// Unwatched is a Watcher that does nothing. Embed it to implement only some of the methods.
type Unwatched struct{}

// Text implements Watcher by returning the text unchanged.
func (Unwatched) Text(_, text string) string { return text }

// Line implements Watcher and does nothing.
func (Unwatched) Line(Position, string) error { return nil }

// Include implements Watcher and does nothing.
func (Unwatched) Include(Position, string) error { return nil }
