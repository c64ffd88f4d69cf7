package config

// A Watcher follows the reading of a configuration. An error from it ends the reading.
type Watcher interface {
	// Text gets the text of each file, and gives the text to read instead.
	Text(path, text string) string
	// Line gets each line without its comment, and again after each step of its expansion.
	Line(at Position, line string) error
	// Include is asked before an include line looks for its files.
	Include(at Position, pattern string) error
}

// Unwatched is a Watcher that does nothing. Embed it to watch only a part.
type Unwatched struct{}

// Text leaves the text as it is.
func (Unwatched) Text(_, text string) string { return text }

// Line accepts the line.
func (Unwatched) Line(Position, string) error { return nil }

// Include accepts the include.
func (Unwatched) Include(Position, string) error { return nil }
