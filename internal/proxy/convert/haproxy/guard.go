package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/htpasswd"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Drover's rules can't test a password or a rate. Such a test stays in a choice, with its words as the Name, until the
// step turns it into a guard.
const (
	password model.Property = "password"
	rate     model.Property = "rate"
)

var (
	passwordTest = lazy.Compile(`^http_auth(?:\(([^()]+)\)|_group\(([^()]+)\) ([^-].*))$`)
	// rateTest has the groups counter, counter again, kind of rate, arguments, operator and number.
	rateTest = lazy.Compile(`^(?:src|sc(\d)?)_(http_req_rate|conn_rate)(?:\((?:(\d),?)?([^()]*)\))? (gt|ge) (\d{1,9})$`)
)

func pending(words []string) (model.Condition, bool) {
	text := strings.Join(words, " ")
	if passwordTest.MatchString(text) {
		return model.Condition{On: password, Name: text}, true
	}
	return model.Condition{On: rate, Name: text}, rateTest.MatchString(text)
}

func isPending(c model.Condition) bool { return c.On == password || c.On == rate }

// extract removes a test from the step's condition, and returns its words. All terms must have this one test.
func (st *step) extract(on model.Property, not bool) (words string, ok bool) {
	for _, term := range st.when {
		tests := slices.DeleteFunc(slices.Clone(term), func(c model.Condition) bool { return !isPending(c) })
		if len(tests) != 1 || tests[0].On != on || tests[0].Not != not {
			return "", false
		}
		if words != "" && words != tests[0].Name {
			return "", false
		}

		words = tests[0].Name
	}

	st.dropPending()
	return words, words != ""
}

// dropPending widens the step's condition to what rules can test.
func (st *step) dropPending() {
	st.when = slices.Clone(st.when)
	for i := range st.when {
		st.when[i] = slices.DeleteFunc(slices.Clone(st.when[i]), isPending)
	}
}

// authenticate translates http-request auth.
func (s scope) authenticate(st *step, args []string) error {
	auth := &model.BasicAuth{Realm: cmp.Or(at(args, 1), s.name())}
	test, ok := st.extract(password, true)
	if !ok || len(args) != 0 && (len(args) != 2 || args[0] != "realm") {
		return errors.New("expected at most a realm, and a condition that holds only if one http_auth fails")
	}

	m := passwordTest.FindStringSubmatch(test)
	list := s.find("userlist", m[1]+m[2])
	if list == nil {
		return fmt.Errorf("no userlist has the name %q", m[1]+m[2])
	}

	list.head.Translate()

	for _, l := range list.lines {
		l.Translate()
		if !l.is("user") || m[3] != "" && !list.isMember(l, strings.Fields(m[3])) {
			continue
		}

		user := model.User{Name: l.word(1), Hash: l.word(3)}
		if i := slices.Index(l.words[min(2, len(l.words)):], "insecure-password"); i >= 0 {
			user.Hash = "{PLAIN}" + l.word(i+3)
		} else {
			user.Hash = l.after("password", "")
			if !strings.HasPrefix(user.Hash, "$") {
				user.Hash = "" // crypt(3) knows no {PLAIN} or {SHA}
			}
		}

		err := cmp.Or(l.err, htpasswd.Check(user.Hash))
		if err != nil || user.Hash == "{PLAIN}" || strings.Contains(user.Name, ":") {
			l.Refuse("%v; the user can't log in", cmp.Or(err, errors.New("expected a name and a password")))
		} else {
			auth.Users = append(auth.Users, user)
		}
	}

	st.guards.BasicAuth = auth
	if auth.Users == nil {
		return errors.New("no user can log in")
	}

	return nil
}

// isMember reports whether a user of a userlist is in one of the groups.
func (s *section) isMember(user *line, groups []string) bool {
	return slices.ContainsFunc(s.lines, func(l *line) bool {
		if !l.is("group") || !slices.Contains(groups, l.word(1)) {
			return false
		}

		userNamesGroup := slices.Contains(strings.Split(user.after("groups", ""), ","), l.word(1))
		groupNamesUser := slices.Contains(strings.Split(l.after("users", ""), ","), user.word(1))
		return userNamesGroup || groupNamesUser
	})
}

// A tracker is a rule that counts clients in a stick table.
type tracker struct {
	*line
	when  choice
	table string
}

// track records a track-sc rule. Alone it has no effect, and limit refuses a test of any other counter.
func (s scope) track(st *step, words []string) error {
	if len(words) != 2 && (len(words) != 4 || words[2] != "table") {
		return errors.New("expected a key, and at most a table")
	}

	counter := s.name() + " " + strings.TrimPrefix(words[0], "track-sc")
	if _, taken := s.tracked[counter]; taken || words[1] != "src" || st.when.has(isPending) {
		s.tracked[counter] = tracker{}
	} else {
		s.tracked[counter] = tracker{st.line, st.when, cmp.Or(at(words, 3), s.name())}
	}

	st.Ignore("a counter counts only where a rule tests it")
	return errDone
}

// limit turns a step that refuses the clients above a rate into a limit.
func (s scope) limit(st *step) (err error) {
	test, ok := st.extract(rate, false)
	m := rateTest.FindStringSubmatch(test)
	if !ok || s.http != (m[2] == "http_req_rate") {
		return errors.New("the proxy limits only the rate of a client's requests, or in mode tcp of its connections")
	}

	counter := cmp.Or(m[1], m[3], "0")
	t, ok := s.tracked[s.own.name()+" "+counter]
	if !ok {
		t = s.tracked[s.name()+" "+counter]
	}

	table := cmp.Or(m[4], t.table)
	if strings.HasPrefix(test, "src") {
		table = cmp.Or(m[4], s.name())
	}

	owner := s.find("backend listen frontend", table)
	if t.line == nil || table != t.table || owner == nil || owner.last("stick-table") == nil {
		return errors.New("expected one earlier rule that tracks src in the table")
	}

	_, period, _ := strings.Cut(strings.Join(owner.last("stick-table").words, " "), m[2]+"(")
	period, _, _ = strings.Cut(period, ")")

	limit := &model.Limit{Zone: fmt.Sprint("line", t.Line.Line)}
	limit.Requests, _ = number(m[6], 0, 1<<30)
	if m[5] == "ge" {
		limit.Requests--
	}

	limit.Per, err = duration(period)
	if err != nil || limit.Per == 0 || limit.Requests < 1 {
		return fmt.Errorf("expected a table that stores %s, and a rate above 0", m[2])
	}

	when, err := st.when.and(t.when)
	*st = step{line: st.line, phase: st.phase, when: when, guards: model.Guards{Limit: limit}}
	t.Translate()
	st.Note("Drover counts only what this rule admits, in a token bucket, and its status is 429")

	return err
}
