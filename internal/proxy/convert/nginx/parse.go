// Package nginx translates an nginx configuration into the proxy's model.
package nginx

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/convert"
)

const (
	maxDepth = 20 // of blocks and includes together
	maxFiles = 10_000
	maxWord  = 4095 // bytes of a word or a comment that fit into the buffer of nginx
)

// A directive is a statement or a block. The directives of an included file take the place of the include.
type directive struct {
	*convert.Line
	name  string
	args  []string
	block []*directive
	opens bool // it has braces
	valid bool // it has the form that the grammar demands
}

// isTable reports whether the directive defines a variable, its last argument, by a table.
func (d *directive) isTable() bool {
	return d.valid && (d.name == "map" || d.name == "geo" || d.name == "split_clients")
}

// arg returns an argument, or "" if there are fewer or d is nil.
func (d *directive) arg(i int) string {
	if d != nil && i < len(d.args) {
		return d.args[i]
	}
	return ""
}

// walk calls f for the directive and all that it contains.
func (d *directive) walk(f func(*directive)) {
	f(d)
	for _, child := range d.block {
		child.walk(f)
	}
}

const (
	standardTypes = "system/types"
	usualParam    = "fastcgi_param QUERY_STRING $query_string;" // it stands for all, which Drover sends anyway
	scriptParam   = "fastcgi_param SCRIPT_FILENAME $document_root$fastcgi_script_name;"
)

// standardFiles come with nginx or certbot. Their text is used where they can't be read.
var standardFiles = map[string]string{
	"mime.types":             "types { " + standardTypes + "; }",
	"options-ssl-nginx.conf": "",
	"uwsgi_params":           "",
	"fastcgi_params":         usualParam,
	"fastcgi.conf":           scriptParam,
	"fastcgi-php.conf": `fastcgi_split_path_info ^(.+?\.php)(/.*)$; try_files $fastcgi_script_name =404;
		fastcgi_param PATH_INFO $fastcgi_path_info; fastcgi_index index.php;` + scriptParam,
	"proxy_params": `proxy_set_header Host $http_host; proxy_set_header X-Real-IP $remote_addr;
		proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto $scheme;`,
}

// A parser reads a file and its includes.
type parser struct {
	report       *convert.Report
	folder       string // that relative includes start from
	bytes, files int
}

// A scanner splits one file into words.
type scanner struct {
	file, text string
	line       int
}

func (s *scanner) errorf(format string, args ...any) error {
	return fmt.Errorf("%s:%d: %s", s.file, s.line, fmt.Sprintf(format, args...))
}

func (s *scanner) skip(n int) {
	s.line += strings.Count(s.text[:n], "\n")
	s.text = s.text[n:]
}

var escapes = strings.NewReplacer(`\"`, `"`, `\'`, `'`, `\\`, `\`, `\n`, "\n", `\r`, "\r", `\t`, "\t")

// next returns a word, or one of ; { } as mark. At the end of the file it returns the mark '$'.
func (s *scanner) next() (word string, mark byte, err error) {
	for {
		s.skip(len(s.text) - len(strings.TrimLeft(s.text, " \t\r\n")))
		if !strings.HasPrefix(s.text, "#") {
			break
		}

		comment, _, _ := strings.Cut(s.text, "\n")
		if len(comment) > maxWord {
			return "", 0, s.errorf("nginx refuses a comment of more than %d bytes", maxWord)
		}

		s.skip(len(comment))
	}

	if s.text == "" {
		return "", '$', nil
	}

	first := s.text[0]
	i := 0
	stops := " \t\r\n;{"
	switch first {
	case ';', '{', '}':
		s.skip(1)
		return "", first, nil
	case '"', '\'':
		i = 1
		stops = string(first)
	}

	start := i
	for ; i < len(s.text) && strings.IndexByte(stops, s.text[i]) < 0; i++ {
		if s.text[i] == '\\' || strings.HasPrefix(s.text[i:], "${") {
			i++
		}
	}

	if i >= len(s.text) && start == 1 {
		return "", 0, s.errorf("this quote is never closed")
	}

	i = min(i, len(s.text))
	word = escapes.Replace(s.text[start:i])
	if err := convert.CheckPasted(word, start == 1); err != nil {
		return "", 0, s.errorf("%v", err)
	}

	if i > maxWord || strings.Contains(word, "\x00") {
		return "", 0, s.errorf("expected a word of at most %d bytes, without NUL", maxWord)
	}

	s.skip(i + start)
	if start == 1 && strings.IndexAny(s.text, " \t\r\n;{)") != 0 {
		return "", 0, s.errorf("expected a blank or ; after the closing quote")
	}

	return word, 0, nil
}

// block reads directives up to the mark last.
func (p *parser) block(s *scanner, depth int, last byte) (list []*directive, err error) {
	if depth > maxDepth {
		return nil, s.errorf("blocks and includes are nested more than %d deep", maxDepth)
	}

	var d *directive
	for {
		word, mark, err := s.next()
		switch {
		case err != nil:
			return nil, err

		case mark == 0 && d == nil:
			d = &directive{Line: p.report.Add(syntax.Position{File: s.file, Line: s.line}, word), name: word}

		case mark == 0:
			d.args = append(d.args, word)

		case d == nil && mark == last:
			return list, nil

		case d == nil && mark == '$':
			return nil, s.errorf("expected } before the end of the file")

		case d == nil:
			return nil, s.errorf("expected a directive before %c", mark)

		case mark == '}' || mark == '$':
			s.line = d.Line.Line
			return nil, s.errorf("expected ; after %q", d.Keyword)

		case d.name == "include" && (mark != ';' || len(d.args) != 1):
			return nil, d.invalid(errors.New("expected <file> and ;"))

		case d.name == "include":
			included, err := p.include(d, depth)
			if err != nil {
				return nil, err
			}
			list = append(list, included...)
			d = nil

		default:
			d.opens = mark == '{'
			if d.opens {
				if d.block, err = p.block(s, depth+1, '}'); err != nil {
					return nil, err
				}
			}

			list = append(list, d)
			d = nil
		}
	}
}

// include returns the directives of the included files. If one can't be read, the include itself stays in the list.
func (p *parser) include(d *directive, depth int) (list []*directive, err error) {
	pattern := d.arg(0)
	if !filepath.IsAbs(pattern) {
		pattern = filepath.Join(p.folder, pattern)
	}

	files, err := glob(pattern)
	if err != nil {
		d.Refuse("%v", err)
		return []*directive{d}, nil
	}

	for _, file := range files {
		text, err := readRegular(file)
		standard, ok := standardFiles[filepath.Base(file)]
		if ok && (errors.Is(err, fs.ErrNotExist) || filepath.Base(file) == "mime.types") {
			text = standard
			err = nil
		}
		if err != nil {
			d.Refuse("%v", err)
			list = append(list, d)
			continue
		}

		more, err := p.file(file, text, depth+1)
		if err != nil {
			return nil, err
		}

		list = append(list, more...)
	}

	d.Translate()
	return list, nil
}

// readRegular reads an included file. A pipe or a device could block for ever.
func readRegular(file string) (string, error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", file)
	}
	return convert.ReadText(file)
}

func (p *parser) file(name, text string, depth int) ([]*directive, error) {
	p.bytes += len(text)
	p.files++
	if p.bytes > convert.MaxInput || p.files > maxFiles {
		return nil, fmt.Errorf("%s: the includes add up to more than %d MiB or %d files",
			name, convert.MaxInput>>20, maxFiles)
	}

	return p.block(&scanner{file: name, text: text, line: 1}, depth, '$')
}
