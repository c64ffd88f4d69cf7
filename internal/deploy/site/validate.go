package site

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"
)

// Validate returns the first contradiction or gap in a completed site.
func (s Site) Validate() error {
	if err := s.validateUnique(); err != nil {
		return err
	}

	from, listed := s.At(s.From) // its line may go once the site runs
	none := s.App == None
	databases := len(s.With(Database))

	// Each role needs the other's block in drover.conf. The web server's silences ARP, and the database's lets PHP on a
	// director reach the writer VIP.
	split := slices.ContainsFunc(s.Machines, func(m Machine) bool { return m.Has(Web) != m.Has(Database) })
	for _, rule := range []struct {
		broken bool
		reason string
	}{
		{!s.VIP.IsValid(), "expected a line: vip ADDRESS"},
		{s.App == "", "expected a line: app wordpress|shop|folder|existing|none"},
		{len(s.With(Director)) == 0, "expected a machine with the role director"},
		{!none && len(s.With(Web)) < 2, "expected at least two machines with the role web"},
		{!none && databases < 2, "expected at least two machines with the role database"},
		{!none && split, "a machine needs both of the roles web and database, or neither"},
		{!none && (!s.WriterVIP.IsValid() || !s.ReaderVIP.IsValid()), "the database needs the lines writer_vip and reader_vip"},
		{databases == 0 && (s.WriterVIP.IsValid() || s.ReaderVIP.IsValid()), "writer_vip and reader_vip need machines with the role database"},
		{len(s.DatabaseClients) > 0 && (none || !s.Closed), "database_clients needs a database, and the line: other_ports closed"},
		{len(s.With(Backup)) > 1, "only one machine may have the role backup"},
		{s.Backups != "" && len(s.With(Backup)) > 0, "the line backups and the role backup exclude each other"},
		{s.AppendOnly != nil && none, "append_only needs backups, and app none has none: delete the line"},
		{s.AppendOnly != nil && s.Backups != "", "deploy can't enforce append_only in " + s.Backups + ": expected a machine with the role backup in place of the line backups"},
		// Without the role, the machines' records choose the store. A broken-into server could then name itself.
		{s.AppendOnly != nil && len(s.With(Backup)) == 0, "append_only needs a machine with the role backup: add the role to a machine's line"},
		{(s.App == Folder || s.App == Existing) && !path.IsAbs(s.Folder), "the app needs a line with an absolute path: folder PATH"},
		{s.App != Folder && s.App != Existing && s.Folder != "", "the line folder needs app folder or app existing"},
		{s.App == Existing && (!s.From.IsValid() || listed && !from.Has(Web)), "app existing needs the address of a machine with the role web: from ADDRESS"},
		{s.App != Existing && s.From.IsValid(), "the line from needs app existing"},
		{s.HTTPS == "acme" && s.Domain == "", "https acme needs a line: domain NAME"},
		{none && len(s.With(Web))+len(s.Servers) == 0, "app none needs a line server ADDRESS, or a machine with the role web"},
		{none && (databases > 0 || len(s.With(Backup)) > 0 || s.Backups != "" || s.HTTPS != ""), "app none has no database, backups or https"},
		{!none && len(s.Servers)+len(s.Ports) > 0, "the lines server and port need app none"},
		{none && len(s.Aliases)+len(s.Jobs)+len(s.Extras)+len(s.PHP)+len(s.Install) > 0, "app none has no alias, cron, site, php or install"},
		{none && len(s.BackupLines)+len(s.BackupCopy)+len(s.KeyFile) > 0, "app none has no backups: delete the block backup"},
		{(none || s.App == Existing) && len(s.Writable)+len(s.Build)+len(s.Migrate) > 0, "writable, build and migrate are for releases, which app " + string(s.App) + " does not have"},
		{s.App == Existing && (len(s.Extras) > 0 || s.WebServer == Drover), "app existing keeps its own virtual hosts: it excludes site blocks and web_server drover"},
		{s.App == Shop && len(s.Writable) > 0, "app shop writes only to /var/www/uploads: delete the line writable"},
		{len(s.Aliases) > 0 && s.Domain == "", "alias needs a line: domain NAME"},
		{s.VIP6.IsValid() && len(s.Servers) > 0, "vip6 needs the servers' IPv6 addresses: write machine lines in place of the line server"},
		{s.BackupCopy != "" && len(s.With(Backup)) == 0, "copy needs a machine with the role backup"},
	} {
		if rule.broken {
			return errors.New(rule.reason)
		}
	}

	return nil
}

func (s Site) validateUnique() error {
	addresses := append(s.VIPs(), s.Servers...)
	var names []string
	for _, m := range s.Machines {
		if name := strings.ToLower(m.Name); name != "" && slices.Contains(names, name) {
			return fmt.Errorf("two machines have the name %s: give each its own with machine ADDRESS name NAME", m.Name)
		}
		addresses = append(addresses, m.Address)
		names = append(names, strings.ToLower(m.Name))
	}

	seen := map[netip.Addr]bool{}
	for _, a := range addresses {
		if seen[a] {
			return fmt.Errorf("%s appears twice: each machine and each VIP needs an address of its own", a)
		}
		seen[a] = true
	}

	return s.validateNames()
}

func (s Site) validateNames() error {
	names := s.Names()
	for _, e := range s.Extras {
		names = append(names, "site "+e.Name)
	}

	for _, job := range s.AllJobs() {
		names = append(names, "cron "+job.Name)
	}

	slices.Sort(names)
	for i := 1; i < len(names); i++ {
		if names[i] == names[i-1] {
			return fmt.Errorf("%s appears twice: keep one, or rename one", names[i])
		}
	}

	return nil
}
