package site

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

// Settings are what a site's file says, without what differs between administrators. The key is a line's keyword, after
// that of its block. If a keyword may repeat, its key has the name of the item too, as in "cron tidy".
type Settings map[string]string

// Settings returns the site's settings.
func (s Site) Settings() Settings {
	all := Settings{}
	all.set("vip", s.VIP)
	all.set("vip6", s.VIP6)
	all.set("writer_vip", s.WriterVIP)
	all.set("reader_vip", s.ReaderVIP)
	all.set("router_id", s.RouterID)
	all.set("app", s.App)
	all.set("from", s.From)
	all.set("domain", s.Domain)
	all.set("web_server", s.WebServer)
	all.set("https", s.HTTPS)
	all.set("email", s.Email)
	all.set("acme_directory", s.ACMEDirectory)
	all.set("persistence", s.Persistence)

	if s.Closed {
		all["other_ports"] = "closed"
	}
	if s.App == Existing {
		all.set("folder", s.Folder)
	}

	setEach(all, "database_clients", s.DatabaseClients)
	setEach(all, "install", s.Install)
	setEach(all, "server", s.Servers)
	setEach(all, "port", s.Ports)
	setEach(all, "keep", s.Keep)

	for name, value := range s.PHP {
		all["php "+name] = showValue(value)
	}
	for _, m := range s.Machines {
		all["machine "+m.Address.String()] = "name " + m.Name + " roles " + join(slices.Sorted(slices.Values(m.Roles)), ",")
	}

	all.setHosting("", s.Hosting)
	for _, e := range s.Extras {
		all.set("site "+e.Name+" domain", e.Domain)
		all.setHosting("site "+e.Name+" ", e.Hosting)
	}

	all.setAlerts(s)
	all.setBackups(s)
	return all
}

// set adds a setting, unless its value is zero.
func (all Settings) set(key string, value any) {
	if !reflect.ValueOf(value).IsZero() {
		all[key] = showValue(fmt.Sprint(value))
	}
}

func setEach[T any](all Settings, keyword string, items []T) {
	for _, item := range items {
		all[keyword+" "+showValue(fmt.Sprint(item))] = ""
	}
}

// secretName returns a secret file's name without its folder, which differs between administrators.
func secretName(file string) string {
	_, name := filepath.Split(file)
	if name == "" {
		return ""
	}

	return showValue(name)
}

// showValue returns a value as the site's file has it. Bytes that are not UTF-8 change as they do in the stored JSON.
func showValue(value string) string {
	return quote(strings.ReplaceAll(string([]rune(value)), `"`, `\"`))
}

func (all Settings) setHosting(block string, h Hosting) {
	setEach(all, block+"alias", h.Aliases)
	setEach(all, block+"writable", h.Writable)
	setEach(all, block+"exclude", h.Exclude)
	all.set(block+"build", h.Build)
	all.set(block+"migrate", h.Migrate)

	for _, job := range h.Jobs {
		all[block+"cron "+job.Name] = showValue(job.Schedule) + " " + showValue(job.Command)
	}
}

func (all Settings) setAlerts(s Site) {
	setEach(all, "alert_mail", s.AlertMail)
	all.set("alerts", s.Alerts)

	hooks := map[string]int{}
	for _, h := range s.Webhooks {
		hooks[h.Kind]++

		key := "alert_webhook " + h.Kind
		if n := hooks[h.Kind]; n > 1 {
			key += fmt.Sprintf(" (%d)", n)
		}
		all[key] = secretName(h.File)
	}

	if m := s.Mail; m != nil {
		all["mail relay"] = fmt.Sprint(m.Host, " ", m.Port)
		all.set("mail from", m.From)
		all.set("mail user", m.User)
		if !m.TLS {
			all["mail tls"] = "off"
		}
	}
}

func (all Settings) setBackups(s Site) {
	if s.Backups != "" {
		all["backups"] = strings.TrimSpace(s.Backups + " " + s.S3Endpoint)
	}
	if s.KeyFile != "" {
		all["backup key_file"] = secretName(s.KeyFile)
	}

	all.set("append_only", s.AppendOnlyText())
	all.set("backup copy", s.BackupCopy)

	for _, line := range s.BackupLines {
		keyword, value, _ := strings.Cut(line, " ")
		all["backup "+keyword] = value
	}
}

// A Change is a setting that differs between two files.
type Change struct {
	Setting string  `json:"setting"`
	Old     *string `json:"old"` // nil if the setting is new
	New     *string `json:"new"` // nil if it goes away
}

// ChangesTo returns what the next settings change, in the order of their keys.
func (all Settings) ChangesTo(next Settings) (changes []Change) {
	keys := maps.Clone(next)
	if keys == nil {
		keys = Settings{}
	}
	maps.Copy(keys, all)

	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if !all.agrees(next, key) {
			changes = append(changes, Change{key, all.lookUp(key), next.lookUp(key)})
		}
	}

	return changes
}

func (all Settings) lookUp(key string) *string {
	if value, ok := all[key]; ok {
		return &value
	}

	return nil
}

// agrees reports whether both have the same value for a key, or both lack it.
func (all Settings) agrees(other Settings, key string) bool {
	ours, weHave := all[key]
	theirs, theyHave := other[key]

	return weHave == theyHave && ours == theirs
}

// String returns the change as a line of a plan.
func (c Change) String() string {
	switch {
	case c.Old == nil:
		return strings.TrimSpace("+ " + c.Setting + " " + *c.New)
	case c.New == nil:
		return strings.TrimSpace("- " + c.Setting + " " + *c.Old)
	}

	return "~ " + c.Setting + " " + *c.Old + " -> " + *c.New
}
