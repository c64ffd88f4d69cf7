package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// replaceBy replaces the users and tokens with the shared ones, but keeps what logins have noted here. It reports
// whether a code was used here that the shared accounts still accept.
func (a *accounts) replaceBy(s *sharedAccounts) (owed bool) {
	users := maps.Clone(s.Users)
	tokens := maps.Clone(s.Tokens)

	for name, u := range users {
		own := a.Users[name]
		if own.LastLogin.Time.After(u.LastLogin.Time) {
			u.LastLogin = own.LastLogin
		}
		if own.Password == u.Password {
			u.rescue = own.rescue
		}

		owed = u.TOTP.markUsed(own.TOTP) || owed
		users[name] = u
	}

	factors := cloneMap(s.Factors)
	for id, f := range factors {
		owed = f.markUsed(a.Factors[id]) || owed
		factors[id] = f
	}

	for key, t := range tokens {
		if used := a.Tokens[key].LastUsed; used.Time.After(t.LastUsed.Time) {
			t.LastUsed = used
			tokens[key] = t
		}
	}

	a.Users = users
	a.Tokens = tokens
	a.Factors = factors
	a.Shared = sharing{s.ID, s.logged()}

	return owed
}

// markUsed marks the codes as used that another copy of the factor has seen, and reports whether there were any.
func (f *secondFactor) markUsed(own secondFactor) bool {
	if f.Key == "" || f.Key != own.Key {
		return false
	}

	unused := slices.DeleteFunc(slices.Clone(f.Recovery), func(code string) bool {
		return !slices.Contains(own.Recovery, code)
	})
	changed := own.LastStep > f.LastStep || len(unused) < len(f.Recovery)
	f.LastStep = max(f.LastStep, own.LastStep)
	f.Recovery = unused

	return changed
}

// describeChanges returns what next changes in the shared accounts, for the audit trails of the other consoles.
func describeChanges(s *sharedAccounts, next *accounts) (all []string) {
	say := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	for name, u := range next.Users {
		old, known := s.Users[name]
		if !known {
			say("added the user %s with the role %s", name, u.Role)
			continue
		}

		if old.Role != u.Role {
			say("changed the user %s: role %s (was %s)", name, u.Role, old.Role)
		}
		if old.Password != u.Password {
			say("changed the password of %s", name)
		}
		if old.TOTP.Key != u.TOTP.Key {
			state := "on"
			if u.TOTP.Key == "" {
				state = "off"
			}
			say("turned two-factor login %s for %s", state, name)
		}
	}

	for name := range s.Users {
		if _, stays := next.Users[name]; !stays {
			say("removed the user %s", name)
		}
	}

	for id, f := range next.Factors {
		if s.Factors[id].Key != f.Key {
			say("turned two-factor login on for %s", cmp.Or(next.Members[id].Name, id))
		}
	}

	for id := range s.Factors {
		if _, stays := next.Factors[id]; !stays {
			say("turned two-factor login off for %s", cmp.Or(next.Members[id].Name, id))
		}
	}

	for key, t := range next.Tokens {
		if _, known := s.Tokens[key]; !known {
			say("created the token %s with the role %s", t.Name, t.Role)
		}
	}

	for key, t := range s.Tokens {
		if _, stays := next.Tokens[key]; !stays {
			say("revoked the token %s", t.Name)
		}
	}

	slices.Sort(all)
	return all
}

// A ShareRequest merges a console's accounts into the cluster's.
type ShareRequest struct {
	DryRun bool `json:"dry_run,omitempty"`
}

// A SharedAccount is a user or token after a merge.
type SharedAccount struct {
	Kind string       `json:"kind"` // user or token
	Name string       `json:"name"`
	Role control.Role `json:"role"`
	From string       `json:"from"`          // here, cluster or both
	Was  string       `json:"was,omitempty"` // its name on this console, if that was taken in the cluster
}

// share merges this console's accounts into the cluster's, and returns the result.
func (c *Console) share(ctx context.Context, in ShareRequest) (list []SharedAccount, err error) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()

	control.Did(ctx, "shared the accounts of this console")
	if in.DryRun {
		control.Did(ctx, "tried whether the accounts can be shared")
	}

	err = retrying(func() error {
		s, err := c.link.fetch(ctx, status.AccountsQuery{Fresh: true})
		own := c.store.read()
		switch {
		case err != nil:
			return control.Conflict("%v", err)
		case s.director == "":
			return control.Conflict(`this director is in no cluster: see "drover cluster init"`)
		case s.ID == "" && len(own.Users) == 0:
			return control.Conflict("there are no users yet: run drover console setup")
		case s.ID == "":
			s.ID = rand.Text()
		case s.ID == own.Shared.ID: // merging the copy again could bring a removed user back
			c.adopt(s)
			own = c.store.read()
		}

		var next *accounts
		next, list = merge(s, own)
		if max(len(next.Users), len(next.Tokens)) > maxAccounts {
			return control.Conflict("together there would be over %d users or tokens: remove some first", maxAccounts)
		}

		if in.DryRun {
			return nil
		}

		if err := c.link.put(ctx, s, next); err != nil {
			return err
		}

		c.adopt(s)
		return nil
	})

	return list, err
}

// merge adds a console's own accounts to the shared ones. Two users with one name and different passwords may be two
// people, so both stay, and the console's own gets a new name. No account gains a role.
func merge(s *sharedAccounts, own *accounts) (next *accounts, list []SharedAccount) {
	next = &accounts{
		Users:   maps.Clone(s.Users),
		Tokens:  maps.Clone(s.Tokens),
		Members: own.Members,
		Factors: cloneMap(own.Factors),
	}

	maps.Copy(next.Factors, s.Factors) // an ID is one person, so the cluster's factor wins

	names := map[string]string{}
	from := map[string]SharedAccount{}
	for _, name := range slices.Sorted(maps.Keys(own.Users)) {
		u := own.Users[name]
		to := name

		for other, known := range s.Users {
			if known.Password == u.Password { // the salt is random, so this is the same account
				names[name] = other
				from["user "+other] = SharedAccount{From: "both"}
			}
		}

		if names[name] != "" {
			continue
		}

		if _, taken := s.Users[name]; taken {
			to = freeName(name, s.director, func(n string) bool {
				return next.Users[n].Role != 0 || own.Users[n].Role != 0
			})
		}

		next.Users[to] = u
		names[name] = to
		from["user "+to] = SharedAccount{From: "here", Was: name}
	}

	for key, t := range own.Tokens {
		if known, ok := s.Tokens[key]; ok {
			from["token "+known.Name] = SharedAccount{From: "both"}
			continue
		}

		was := t.Name

		if t.ByID == "" {
			t.By = names[t.By]
			if t.Role > next.Users[t.By].Role { // its creator has lost that role in the cluster
				continue
			}
		}

		if next.tokenKey(was) != "" {
			t.Name = freeName(was, s.director, func(n string) bool {
				return next.tokenKey(n) != "" || own.tokenKey(n) != ""
			})
		}

		next.Tokens[key] = t
		from["token "+t.Name] = SharedAccount{From: "here", Was: was}
	}

	add := func(kind, name string, role control.Role) {
		a, known := from[kind+" "+name]
		if !known {
			a.From = "cluster"
		}

		a.Kind = kind
		a.Name = name
		a.Role = role

		if a.Was == name {
			a.Was = ""
		}

		list = append(list, a)
	}

	for _, name := range slices.Sorted(maps.Keys(next.Users)) {
		add("user", name, next.Users[name].Role)
	}

	for _, t := range slices.SortedFunc(maps.Values(next.Tokens), func(a, b Token) int { return strings.Compare(a.Name, b.Name) }) {
		add("token", t.Name, t.Role)
	}

	return next, list
}

var notInName = lazy.Compile(`[^a-z0-9._-]`)

// freeName returns NAME@DIRECTOR, with a number if that is taken too.
func freeName(name, director string, taken func(string) bool) string {
	director = notInName.ReplaceAllString(strings.ToLower(director), "-")
	free := fmt.Sprintf("%.39s@%.20s", name, director)
	for n := 2; taken(free); n++ {
		free = fmt.Sprintf("%.39s@%.20s%d", name, director, n)
	}
	return free
}

// unshare lets this console keep and change its own copy of the accounts. It needs neither director nor quorum.
func (c *Console) unshare(ctx context.Context, none control.None) (control.None, error) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()

	control.Did(ctx, "stopped sharing the accounts of this console")
	return none, c.store.update(func(a *accounts) error {
		if a.Shared.ID == "" {
			return control.Conflict("this console does not share its accounts")
		}
		a.Shared = sharing{}
		return nil
	})
}
