package syntax

import (
	"slices"
	"strconv"
	"strings"
)

// repeat expands "~SEQ(...) REST", "~SEQx(...) REST" and "~LST(...) REST" by parsing REST once for each value
// of the variables. done is false for any other line.
func (r *reader) repeat(line string) (done bool, err error) {
	for _, kind := range [...]struct {
		prefix string
		base   int // of the numbers; 0: a list
	}{{"~SEQ(", 10}, {"~SEQx(", 16}, {"~LST(", 0}} {
		arguments, ok := strings.CutPrefix(line, kind.prefix)
		if !ok {
			continue
		}

		end := strings.IndexByte(arguments, ')')
		if end < 0 {
			r.warn("%s...): the bracket is not closed: the line is skipped", kind.prefix)
			return true, nil
		}

		rest := strings.TrimSpace(arguments[end+1:])
		inside := arguments[:end]
		for depth, changed := 0, true; changed; depth++ {
			if depth > maxDepth {
				return true, r.endless()
			}

			if err := r.spend(inside); err != nil {
				return true, err
			}

			inside, changed = r.substitute(inside)
		}

		if strings.Count(inside, ",") > maxListValues {
			return true, r.tooMany(maxListValues, "values in "+kind.prefix+"...)")
		}
		if kind.base == 0 {
			return true, r.list(inside, rest)
		}

		return true, r.sequence(inside, kind.base, rest)
	}

	return false, nil
}

// sequence expands ~SEQ(var, [start,] [step,] end). For each number, it sets the variable and
// parses the remainder of the line (rest).
func (r *reader) sequence(arguments string, base int, rest string) error {
	words := strings.Split(arguments, ",")
	for i := range words {
		words[i] = strings.TrimSpace(words[i])
	}

	var numbers []int64
	for _, word := range words[1:] {
		n, err := strconv.ParseInt(word, 0, 64)
		if err != nil {
			return r.skip(rest, "~SEQ(%s): %q is not a number", arguments, word)
		}
		numbers = append(numbers, n)
	}

	if len(numbers) < 1 || len(numbers) > 3 || nameLength(words[0]) != len(words[0]) || words[0] == "" {
		return r.skip(rest, "~SEQ(%s): expected a name, and start, step and end", arguments)
	}

	end := numbers[len(numbers)-1]
	start := int64(1)
	if end < 0 {
		start = -1
	}
	if len(numbers) > 1 {
		start = numbers[0]
	}

	step := int64(1)
	if end < start {
		step = -1
	}
	if len(numbers) == 3 {
		step = numbers[1]
	}
	if step == 0 || (end-start)/step < 0 {
		return r.skip(rest, "~SEQ(%s): the steps never reach the end", arguments)
	}

	defer r.unset(words[0])

	if (end-start)/step > maxLines {
		return r.tooMany(maxLines, "lines after expansion")
	}

	for n := start; (step > 0 && n <= end) || (step < 0 && n >= end); n += step {
		r.variables[words[0]] = &variable{text: strconv.FormatInt(n, base)}
		if err := r.line(rest); err != nil {
			return err
		}
	}

	return nil
}

// skip warns that a line is not repeated. An allow stays, without its values, or its virtual server
// would be open to all.
func (r *reader) skip(rest, format string, args ...any) error {
	r.warn(format+": the line is skipped", args...)

	keyword, _ := cutWord(rest)
	if keyword == "allow" &&
		len(r.blocks) > 0 &&
		slices.Index(r.blocks[len(r.blocks)-1].statement.Words, "virtual_server") == 0 {
		return r.emit(keyword)
	}

	return nil
}

func (r *reader) unset(name string) { delete(r.variables, name) }

// list expands ~LST(var, value, ...) or ~LST({var, var}, {value, value}, ...). For each value or
// group of values, it sets the variables and parses the remainder of the line (rest).
func (r *reader) list(arguments, rest string) error {
	items, ok := listItems(arguments)
	if !ok || len(items) < 2 {
		return r.skip(rest, "~LST(%s): expected a name, or several in {}, and as many values each", arguments)
	}

	names := items[0]
	for _, name := range names {
		defer r.unset(name)
	}

	for _, values := range items[1:] {
		if len(values) != len(names) {
			return r.skip(rest, "~LST(%s): %d values for %d names", arguments, len(values), len(names))
		}

		for i, name := range names {
			r.variables[name] = &variable{text: values[i]}
		}

		if err := r.line(rest); err != nil {
			return err
		}
	}

	return nil
}

// listItems splits the arguments of ~LST into items. "a, b" has two items of one word, and "{a, b}, {c, d}" has two
// items of two words.
func listItems(text string) (items [][]string, ok bool) {
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		var item string
		if inside, found := strings.CutPrefix(text, "{"); found {
			item, text, found = strings.Cut(inside, "}")
			if !found {
				return nil, false
			}

			text = strings.TrimSpace(text)
			if text != "" && !strings.HasPrefix(text, ",") {
				return nil, false
			}

			text = strings.TrimPrefix(text, ",")

			words := strings.Split(item, ",")
			for i := range words {
				words[i] = strings.TrimSpace(words[i])
			}

			items = append(items, words)
			continue
		}

		item, text, _ = strings.Cut(text, ",")
		items = append(items, []string{strings.TrimSpace(item)})
	}

	return items, true
}
