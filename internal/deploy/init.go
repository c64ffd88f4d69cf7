package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/site"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// vipCandidates is how many addresses after the VIP are tried for the database's VIPs.
const vipCandidates = 8

// A Question is something that the machines can't tell.
type Question struct {
	Text    string
	Flag    string // gives the answer
	Default string // empty if there is none
	// Accept stores an answer, or says what is wrong with it.
	Accept func(answer string) error
}

// A Request is what "drover deploy init" has been told.
type Request struct {
	Site      site.Site // without machines; values that are missing are asked for
	Servers   []string  // destinations for ssh
	Directors []string  // the same, of machines that are only directors
	Folder    string    // where relative paths start
	// Ask returns once Accept has taken an answer.
	Ask func(Question) error
}

// Init looks at the machines, and returns a site for them with their facts. It changes nothing.
func Init(ctx context.Context, d *host.Dialer, r Request) (site.Site, survey.Machines, error) {
	s := r.Site
	s.Closed = true
	s.Alerts = "incidents"

	if err := askFirst(&s, r.Ask); err != nil {
		return s, nil, err
	}

	contacts, err := dial(ctx, d, assignRoles(s, r.Directors, r.Servers))
	if err == nil {
		err = look(ctx, contacts)
	}
	if err != nil {
		return s, nil, err
	}

	for _, c := range contacts {
		if err := c.findAddress(s.VIP); err != nil {
			return s, nil, err
		}
	}

	s.Machines = name(contacts)

	for _, ask := range []func() error{
		func() error { return askExisting(&s, contacts, r.Ask) },
		func() error { return askVIPs(ctx, &s, contacts, r.Ask) },
		func() error { return askBackups(&s, r.Ask) },
	} {
		if err := ask(); err != nil {
			return s, nil, err
		}
	}

	runs := func(unit string) bool {
		return slices.ContainsFunc(contacts, func(c *contact) bool { return slices.Contains(c.facts.Units, unit) })
	}
	if s.WebServer == "" && runs("nginx") && !runs("apache2") {
		s.WebServer = site.Nginx
	}

	if s.App == site.Folder || s.App == site.Existing { // PHP keeps sessions in local files
		s.Persistence = 30 * time.Minute
	}

	s.Complete(r.Folder)
	if err := s.Validate(); err != nil {
		return s, nil, err
	}

	facts, err := probe(ctx, s, contacts)
	return s, facts, err
}

// into returns an Accept that parses the answer, and stores it.
func into[T any](at *T, parse func(string) (T, error)) func(string) error {
	return func(answer string) (err error) {
		*at, err = parse(answer)
		return err
	}
}

// SetApp stores the value of --app: an app's name, or the path of a folder.
func SetApp(s *site.Site, value string) (err error) {
	if strings.Contains(value, "/") || value == "." {
		s.App = site.Folder
		s.Folder, err = site.ParsePath(value)
		return err
	}

	if s.App, err = site.OneOf(site.WordPress, site.Shop, site.Existing, site.None, site.Folder)(value); err != nil {
		return fmt.Errorf("expected wordpress, shop, existing, none, or a folder such as ./site, not %q", value)
	}

	return nil
}

func askFirst(s *site.Site, ask func(Question) error) (err error) {
	if !s.VIP.IsValid() {
		err = ask(Question{
			Text:   "An unused address for visitors",
			Flag:   "--vip",
			Accept: into(&s.VIP, site.ParseAddress),
		})
	}

	if err == nil && s.App == "" {
		err = ask(Question{
			Text:   "The app: wordpress, shop, existing, none, or ./FOLDER",
			Flag:   "--app",
			Accept: func(a string) error { return SetApp(s, a) },
		})
	}

	if err == nil && s.App == site.Folder && s.Folder == "" {
		err = ask(Question{Text: "The app's folder", Flag: "--folder", Accept: into(&s.Folder, site.ParsePath)})
	}
	if err == nil && s.HTTPS == "acme" && s.Domain == "" {
		err = ask(Question{
			Text:   "The name for the certificate",
			Flag:   "--domain",
			Accept: into(&s.Domain, site.ParseDomain),
		})
	}

	return err
}

// assignRoles returns machines without addresses. Unless there are separate directors, the first
// two servers direct too.
func assignRoles(s site.Site, directors, servers []string) (machines []site.Machine) {
	for _, destination := range directors {
		machines = append(machines, site.Machine{SSH: destination, Roles: []site.Role{site.Director}})
	}

	for i, destination := range servers {
		var roles []site.Role
		switch onlyDirectors := len(s.Servers) > 0 && len(directors) == 0; {
		case s.App == site.None && onlyDirectors:
			roles = []site.Role{site.Director}
		case s.App == site.None:
			roles = []site.Role{site.Web}
		default:
			roles = []site.Role{site.Web, site.Database}
		}

		if len(directors) == 0 && i < 2 && roles[0] != site.Director {
			roles = slices.Insert(roles, 0, site.Director)
		}

		machines = append(machines, site.Machine{SSH: destination, Roles: roles})
	}

	return machines
}

// findAddress sets the machine's address: the one on the VIP's segment, preferably the address of its destination.
func (c *contact) findAddress(vip netip.Addr) error {
	typed, _ := netip.ParseAddr(c.SSH[strings.LastIndex(c.SSH, "@")+1:])
	var near, far netip.Addr
	for _, a := range c.facts.Addresses {
		switch address := a.Prefix.Addr(); {
		case a.Interface == "lo":
		case a.Prefix.Contains(vip) && (address == typed || !near.IsValid()):
			near = address
		case address == typed || !far.IsValid():
			far = address
		}
	}

	c.Address = cmp.Or(near, far, typed)
	if !c.Address.Is4() {
		return fmt.Errorf("%s: found no IPv4 address; is iproute2 installed there?", c.SSH)
	}

	c.facts.Locate(c.Address)
	if c.SSH == c.Address.String() {
		c.SSH = ""
	}

	return nil
}

// askExisting finds the server that runs the app Existing, and its folder.
func askExisting(s *site.Site, contacts []*contact, ask func(Question) error) error {
	if s.App != site.Existing {
		return nil
	}

	if !s.From.IsValid() {
		q := Question{Text: "The server that runs the site", Flag: "--from", Accept: into(&s.From, site.ParseAddress)}
		hasNoDatabase := func(c *contact) bool { return len(c.facts.Database.Databases) == 0 }
		if running := slices.DeleteFunc(slices.Clone(contacts), hasNoDatabase); len(running) == 1 {
			q.Default = running[0].Address.String()
		}

		if err := ask(q); err != nil {
			return err
		}
	}

	i := slices.IndexFunc(contacts, func(c *contact) bool { return c.Address == s.From })
	if i < 0 {
		return fmt.Errorf("%s runs the site, so name it among the machines too", s.From)
	}

	if s.Folder != "" {
		return nil
	}

	q := Question{Text: "The site's folder there", Flag: "--folder", Accept: into(&s.Folder, site.ParsePath)}
	q.Default = commonFolder(contacts[i].facts.DocumentRoots)
	return ask(q)
}

// commonFolder returns /var/www if it has all document roots, or else their deepest common folder, unless that is /.
func commonFolder(roots []string) string {
	hasAll := func(folder string) bool {
		return !slices.ContainsFunc(roots, func(root string) bool { return !strings.HasPrefix(root+"/", folder+"/") })
	}
	if hasAll("/var/www") {
		return "/var/www"
	}

	for folder := path.Clean(roots[0]); len(folder) > 1; folder = path.Dir(folder) {
		if hasAll(folder) {
			return folder
		}
	}

	return ""
}

// askVIPs offers the next addresses after the VIP that no machine answers for.
func askVIPs(ctx context.Context, s *site.Site, contacts []*contact, ask func(Question) error) error {
	if s.App == site.None || s.WriterVIP.IsValid() && s.ReaderVIP.IsValid() {
		return nil
	}

	first := contacts[0]
	var free []netip.Addr
	for a := s.VIP.Next(); len(free) < vipCandidates && survey.IsHost(first.facts.Prefix, a); a = a.Next() {
		free = append(free, a)
	}

	if err := first.facts.Probe(ctx, first.host, free); err != nil {
		return fmt.Errorf("%s: %w", first.Name, err)
	}

	if !first.facts.Prefix.Contains(s.VIP) {
		return fmt.Errorf("the VIP %s is not in %s, the subnet of %s: choose an unused address there",
			s.VIP, first.facts.Prefix.Masked(), first.Name)
	}

	for _, vip := range []struct {
		at         *netip.Addr
		text, flag string
	}{{&s.WriterVIP, "An unused address for database writes", "--writer-vip"}, {&s.ReaderVIP, "An unused address for database reads", "--reader-vip"}} {
		free = slices.DeleteFunc(free, func(a netip.Addr) bool {
			return first.facts.Neighbors[a] != "" || first.facts.Holds(a) || slices.Contains(s.VIPs(), a)
		})

		q := Question{Text: vip.text, Flag: vip.flag, Accept: into(vip.at, site.ParseAddress)}
		if len(free) > 0 {
			q.Default = free[0].String()
		}

		if !vip.at.IsValid() {
			if err := ask(q); err != nil {
				return err
			}
		}
	}

	return nil
}

// askBackups takes a machine's name or address, or a repository. s.Backups may hold either already.
func askBackups(s *site.Site, ask func(Question) error) error {
	accept := func(answer string) (err error) {
		s.Backups = ""
		if i := slices.IndexFunc(s.Machines, func(m site.Machine) bool { return goesBy(m, answer) }); i >= 0 {
			s.Machines[i].Roles = append(s.Machines[i].Roles, site.Backup)
		} else if err = s.SetBackups(strings.Fields(answer)); err != nil {
			return errors.New("backups: " + err.Error() + "; one of the machines will do too")
		}

		return nil
	}

	switch {
	case s.Backups != "":
		return accept(s.Backups)
	case s.App == site.None:
		return nil
	}

	return ask(Question{
		Text:    "The machine or repository for backups",
		Flag:    "--backups",
		Default: defaultStore(*s).Name,
		Accept:  accept,
	})
}

// goesBy reports whether text is the machine's name, its address, or its destination with or without the user.
func goesBy(m site.Machine, text string) bool {
	d := m.Destination()
	return slices.Contains([]string{m.Name, m.Address.String(), d, d[strings.LastIndex(d, "@")+1:]}, text)
}

// defaultStore returns the machine for the backups: the last that has no database, or else the last.
func defaultStore(s site.Site) site.Machine {
	for _, m := range slices.Backward(s.Machines) {
		if !m.Has(site.Database) {
			return m
		}
	}
	return s.Machines[len(s.Machines)-1]
}
