// Package lazy compiles regular expressions on first use. Every command is the same program, so a package-level
// regexp.MustCompile would slow down each call of ipvsadm.
package lazy

import (
	"os"
	"regexp"
	"strings"
	"sync"
)

// A Regexp has the methods of regexp.Regexp that Drover uses.
type Regexp struct {
	pattern string
	get     func() *regexp.Regexp
}

// Compile is regexp.MustCompile, put off until the first use. In a test it compiles at once, so
// that a bad pattern is found.
func Compile(pattern string) *Regexp {
	r := &Regexp{pattern, sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })}
	if len(os.Args) > 0 && strings.HasSuffix(os.Args[0], ".test") {
		r.get()
	}
	return r
}

func (r *Regexp) String() string { return r.pattern }

func (r *Regexp) Match(b []byte) bool {
	return r.get().Match(b)
}

func (r *Regexp) MatchString(s string) bool {
	return r.get().MatchString(s)
}

func (r *Regexp) Find(b []byte) []byte {
	return r.get().Find(b)
}

func (r *Regexp) FindIndex(b []byte) []int {
	return r.get().FindIndex(b)
}

func (r *Regexp) FindSubmatch(b []byte) [][]byte {
	return r.get().FindSubmatch(b)
}

func (r *Regexp) FindString(s string) string {
	return r.get().FindString(s)
}

func (r *Regexp) FindStringIndex(s string) []int {
	return r.get().FindStringIndex(s)
}

func (r *Regexp) FindStringSubmatch(s string) []string {
	return r.get().FindStringSubmatch(s)
}

func (r *Regexp) FindStringSubmatchIndex(s string) []int {
	return r.get().FindStringSubmatchIndex(s)
}

func (r *Regexp) FindAllString(s string, n int) []string {
	return r.get().FindAllString(s, n)
}

func (r *Regexp) FindAllStringIndex(s string, n int) [][]int {
	return r.get().FindAllStringIndex(s, n)
}

func (r *Regexp) FindAllStringSubmatch(s string, n int) [][]string {
	return r.get().FindAllStringSubmatch(s, n)
}

func (r *Regexp) FindAllStringSubmatchIndex(s string, n int) [][]int {
	return r.get().FindAllStringSubmatchIndex(s, n)
}

func (r *Regexp) ReplaceAll(b, with []byte) []byte {
	return r.get().ReplaceAll(b, with)
}

func (r *Regexp) ReplaceAllString(s, with string) string {
	return r.get().ReplaceAllString(s, with)
}

func (r *Regexp) ReplaceAllLiteralString(s, with string) string {
	return r.get().ReplaceAllLiteralString(s, with)
}

func (r *Regexp) ReplaceAllStringFunc(s string, with func(string) string) string {
	return r.get().ReplaceAllStringFunc(s, with)
}
