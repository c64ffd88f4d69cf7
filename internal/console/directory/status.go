package directory

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

// retryInterval is the longest time between two probes while a server is down.
const retryInterval = 10 * time.Second

// The topics of problems.
const (
	topicFile   = "settings"
	topicGroups = "groups"
	topicKeytab = "keytab"
)

// A Status is the health of the directory, as the console has last seen it.
type Status struct {
	Servers  []Server `json:"servers,omitempty"` // absent: logins by directory are off
	Realm    string   `json:"realm,omitempty"`   // of Kerberos
	Problems []string `json:"problems,omitempty"`
}

// A Server is one LDAP server. Before its first answer, it is not up and has no error.
type Server struct {
	URL   string    `json:"url"`
	Up    bool      `json:"up"`
	Error string    `json:"error,omitempty"`
	Since time.Time `json:"since,omitzero"`
}

// Status returns the directory's health. It does not wait for any server.
func (d *Directory) Status() (status Status) {
	d.mu.Lock()
	defer d.mu.Unlock()

	topics := []string{topicFile}
	if s := d.settings.Load(); s != nil {
		status.Realm = s.realm
		topics = append(topics, topicGroups, topicKeytab)

		for _, url := range s.servers {
			server := d.servers[url]
			server.URL = url
			status.Servers = append(status.Servers, server)
		}
	}

	for _, topic := range topics {
		if problem := d.problems[topic]; problem != "" {
			status.Problems = append(status.Problems, problem)
		}
	}

	return status
}

// WriteMetrics writes the status in Prometheus's format, or nothing if no directory is configured.
func (s Status) WriteMetrics(w io.Writer) {
	if len(s.Servers)+len(s.Problems) == 0 {
		return
	}

	fmt.Fprintf(w, `# HELP drover_console_directory_problems Faults in logins.conf, its groups and its keytab.
# TYPE drover_console_directory_problems gauge
drover_console_directory_problems %d
# HELP drover_console_directory_up Whether an LDAP server answers the console's searches.
# TYPE drover_console_directory_up gauge
`, len(s.Problems))

	for _, server := range s.Servers {
		up := 0
		if server.Up {
			up = 1
		}
		fmt.Fprintf(w, "drover_console_directory_up{server=%q} %d\n", server.URL, up)
	}
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return control.OneLine(err.Error())
}

func (d *Directory) setServer(url string, err error) {
	d.mu.Lock()
	was := d.servers[url]

	next := Server{URL: url, Up: err == nil, Error: textOf(err), Since: was.Since}
	changed := was.URL == "" || was.Up != next.Up
	if changed {
		next.Since = time.Now()
	}

	d.servers[url] = next
	d.mu.Unlock()

	if changed && next.Up {
		d.log.Info("A directory server is up", "server", url)
	} else if changed {
		d.log.Warn("A directory server is down", "server", url, "error", next.Error)
	}
}

func (d *Directory) setProblem(topic string, err error) {
	text := textOf(err)

	d.mu.Lock()
	was := d.problems[topic]
	d.problems[topic] = text
	d.mu.Unlock()

	if text != "" && text != was {
		d.log.Warn("Directory logins have a problem", "error", text)
	}
}

// Due reports whether it is time to probe the servers and to look the users up again.
func (d *Directory) Due() bool {
	s := d.settings.Load()
	if s == nil {
		return false
	}

	interval := s.recheck
	if slices.ContainsFunc(d.Status().Servers, func(s Server) bool { return !s.Up }) {
		interval = min(interval, retryInterval)
	}

	d.mu.Lock()
	defer d.mu.Unlock()

	return s != d.probed || time.Since(d.probedAt) >= interval
}

// Probe tests all servers in parallel, then the keytab. It updates the Status, and returns what it found.
func (d *Directory) Probe(ctx context.Context) (steps []Step) {
	s := d.settings.Load()
	if s == nil {
		return nil
	}

	d.mu.Lock()
	d.probed = s
	d.probedAt = time.Now()
	d.mu.Unlock()

	// A probe has two results: whether the server works, and which of the configured groups it lacks.
	failures := make([]error, len(s.servers))
	missingGroups := make([]error, len(s.servers))
	var all sync.WaitGroup
	for i, server := range s.servers {
		all.Go(func() {
			failures[i] = d.try(ctx, s, server, func(c *conn) (err error) {
				missingGroups[i], err = c.probe()
				return err
			})
		})
	}

	all.Wait()
	for i, server := range s.servers {
		steps = append(steps, step("server", server, failures[i]))
	}

	// The first server that works decides whether groups are missing.
	if i := slices.Index(failures, nil); i >= 0 {
		d.setProblem(topicGroups, missingGroups[i])
		steps = append(steps, step("groups", "all exist", missingGroups[i]))
	}

	var err error
	if s.realm != "" {
		var principals string
		principals, err = s.principals()
		steps = append(steps, step("keytab", principals, err))
	}

	d.setProblem(topicKeytab, err)
	return steps
}
