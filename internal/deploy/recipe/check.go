package recipe

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/deploy/site"
)

// check returns the first reason why the site can't be built on these machines.
func (r *recipe) check() error {
	if len(r.Directors) == 0 {
		return errors.New("no machine has the role director")
	}
	if r.App == site.None {
		return nil
	}

	return cmp.Or(r.checkWords(), r.checkRoles(), r.checkDatabases(), r.checkExisting(), r.checkApps(), r.checkBackupPolicy())
}

// checkWords refuses the values that would not stay one word in a configuration file.
func (r *recipe) checkWords() error {
	words := []string{r.Domain, r.Email, r.Backups, r.S3Endpoint}
	if r.App == site.Existing {
		words = append(words, r.Folder)
	}

	for _, word := range words {
		isSpecial := func(c rune) bool { return c <= ' ' || strings.ContainsRune(`"'\$#!{};<>`, c) }
		if i := strings.IndexFunc(word, isSpecial); i >= 0 {
			return fmt.Errorf("%q: deploy can't write %q into a configuration file", word, word[i])
		}
	}

	return nil
}

func (r *recipe) checkRoles() error {
	switch {
	case len(r.Web) == 0:
		return errors.New("no machine has the role web")
	case len(r.Databases) < 2:
		return errors.New("expected at least two machines with the role database")
	case !r.VIP.Is4():
		return fmt.Errorf("the VIP %v: a site with a database needs IPv4", r.VIP)
	case r.Backups == "" && len(r.With(site.Backup)) == 0:
		return errors.New("expected a machine with the role backup, or a line backups")
	case r.Backups == "" && r.facts[r.With(site.Backup)[0].Name].HostKey == "":
		return fmt.Errorf("%s stores the backups, but its sshd has no Ed25519 host key:\n"+
			"run ssh-keygen -A there, and reload ssh", r.With(site.Backup)[0].Name)
	case r.HTTPS == acme && r.Domain == "":
		return errors.New("https acme needs the site's name: add a line domain")
	case strings.HasPrefix(r.Backups, "s3://") && r.S3Endpoint == "":
		return fmt.Errorf("backups %s: expected the service's URL after it", r.Backups)
	}

	return nil
}

func (r *recipe) checkDatabases() error {
	for _, m := range r.Databases {
		found := r.facts[m.Name].Database
		switch {
		case r.MySQL() && found.Kind != mysql:
			return fmt.Errorf("%s has no MySQL, and Debian can't install it:\n"+
				"install the version of the other servers there, or use MariaDB on all", m.Name)
		case len(found.Databases) > 0 && !found.Managed && !r.isSource(m):
			return fmt.Errorf("%s has databases already: %s\n"+
				"to build the site from it, run init with --app existing --from %v",
				m.Name, strings.Join(found.Databases, ", "), m.Address)
		}
	}

	return nil
}

func (r *recipe) checkExisting() error {
	if r.App != site.Existing || r.applied {
		return nil
	}

	source, found := r.At(r.From)
	if !found || !source.Has(site.Web) || !source.Has(site.Database) {
		return fmt.Errorf("the existing server %v needs a machine line with the roles web and database", r.From)
	}

	facts := r.facts[source.Name]
	if !facts.Database.Running && !facts.Database.Managed {
		return fmt.Errorf("root can't log in to the database on %s:\nstart it, or put root's password into /root/.my.cnf", source.Name)
	}

	if r.HTTPS != "" && r.hasOwnHTTPS() {
		return fmt.Errorf("%s serves HTTPS itself, and deploy copies that: remove the line https", source.Name)
	}
	if r.Folder == "/" ||
		slices.Contains([]string{"/var", "/usr", "/usr/share", "/var/lib", "/etc", "/root"}, r.Folder) {
		return fmt.Errorf("%s is a folder of the system, which can't be synced: move the sites to /var/www", r.Folder)
	}

	for _, root := range facts.DocumentRoots {
		if !strings.HasPrefix(root+"/", r.Folder+"/") && root != healthFolder {
			return fmt.Errorf("%s serves %s, which is outside of %s:\nmove it there, or name a folder that has all sites",
				source.Name, root, r.Folder)
		}
	}

	for _, m := range r.Web {
		if release := r.facts[m.Name].Release; release != facts.Release {
			return fmt.Errorf("%s runs Debian %s, and %s runs %s: their PHP would differ",
				m.Name, release, source.Name, facts.Release)
		}
	}

	return nil
}

func (r *recipe) checkApps() error {
	for _, a := range r.Apps {
		found := a.releases
		if !slices.Contains(found.Kept, found.Current) && (found.Current > 0 || len(found.Kept) > 1) {
			return fmt.Errorf("%s/current leads to no release. Choose one of %v, and run on %s:\ndrover files switch %s NUMBER",
				a.ReleaseTree().Path, found.Kept, found.Origin, a.ReleaseTree().Name)
		}

		if a.Extra {
			if err := r.checkOwnsVirtualHost("a site block"); err != nil {
				return err
			}
		}
	}

	return nil
}

func (r *recipe) checkBackupPolicy() error {
	if r.KeyFile == "" && len(r.BackupLines) == 0 {
		return nil
	}
	return r.checkOwns("the backup block", AgentFile)
}

func (r *recipe) checkOwnsVirtualHost(what string) error {
	return r.checkOwns(what, r.virtualHost(r.origin).File.Path, AgentFile)
}

// checkOwns refuses what would have no effect, because the owner keeps one of its files.
func (r *recipe) checkOwns(what string, files ...string) error {
	for _, file := range files {
		if slices.Contains(r.Keep, file) {
			return fmt.Errorf("%s needs deploy to write %s:\ndelete its keep line, and move the file away", what, file)
		}
	}
	return nil
}
