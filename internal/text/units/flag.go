package units

import (
	"strconv"
	"strings"
	"time"
)

// A DurationFlag is an option whose value ParseDuration reads. It implements pflag.Value.
type DurationFlag time.Duration

// Duration stores the default value in *d, and returns an option that sets *d.
func Duration(d *time.Duration, value time.Duration) *DurationFlag {
	*d = value
	return (*DurationFlag)(d)
}

// Set parses the value. It accepts a minus sign, so that each command can name its own range.
func (f *DurationFlag) Set(text string) error {
	text, negative := strings.CutPrefix(text, "-")
	d, err := ParseDuration(decimal(text))
	if err != nil {
		return err
	}

	if negative {
		d = -d
	}

	*f = DurationFlag(d)
	return nil
}

// String returns "0" for no time, so that the help shows no default then.
func (f *DurationFlag) String() string {
	if *f == 0 {
		return "0"
	}
	return time.Duration(*f).String()
}

// Type returns the name of the value in the help.
func (f *DurationFlag) Type() string { return "duration" }

// decimal rewrites a whole number such as 0x100 in decimal, and returns any other text as it is. Options that take
// numbers accept Go's notations, so options that take units do too.
func decimal(text string) string {
	if n, err := strconv.ParseUint(text, 0, 63); err == nil {
		return strconv.FormatUint(n, 10)
	}
	return text
}

// A SizeFlag is an option whose value ParseSize reads. It implements pflag.Value.
type SizeFlag int64

// Set parses the value.
func (f *SizeFlag) Set(text string) error {
	n, err := ParseSize(decimal(text))
	if err == nil {
		*f = SizeFlag(n)
	}
	return err
}

func (f *SizeFlag) String() string { return strconv.FormatInt(int64(*f), 10) }

// Type returns the name of the value in the help.
func (f *SizeFlag) Type() string { return "size" }
