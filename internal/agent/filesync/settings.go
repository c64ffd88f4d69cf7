package filesync

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// Kind returns the daemon.Kind with which an agent runs file sync.
func Kind() daemon.Kind {
	return daemon.NewKind("files", "keep folders the same on several servers", settings,
		func() Config { return Config{HostKey: "/etc/ssh/ssh_host_*_key.pub"} }, (*Config).check, newPart)
}

var settings = keyword.Table[Config]{
	{Name: "server", Repeats: true, Values: "NAME [USER@]HOST[:PORT]", Help: "a server and its SSH address; one line for each, this server included", Read: readServer},
	keyword.Text("name", "NAME",
		"this machine's NAME in the server lines; default: the line that has an address or the host name of this machine",
		func(c *Config) *string { return &c.Name }),
	keyword.Path("authorized_keys", "where setup puts the other servers' keys; default: ~/.ssh/authorized_keys",
		func(c *Config) *string { return &c.AuthorizedKeys }),
	keyword.Path("host_key", "the public host key of this server's sshd; default: all in /etc/ssh", func(c *Config) *string {
		return &c.HostKey
	}),
	keyword.Repeated(keyword.Block("tree", "NAME { ... }", "a folder to keep the same; may be repeated", treeSettings, beginTree, endTree)),
}

var treeSettings = keyword.Table[Tree]{
	keyword.Path("path", "the folder on this server", func(t *Tree) *string { return &t.Path }),
	keyword.Text("origin", "SERVER",
		"the first origin, which is the server whose files the others get. Change it later with drover files move-origin",
		func(t *Tree) *string { return &t.Origin }),
	keyword.Of("failover", "auto|manual", "with auto, a server with a complete copy becomes the origin when the origin "+
		"shuts down or dies; needs a cluster; default: manual", readFailover,
		func(t *Tree) *bool { return &t.Failover }),
	keyword.Texts("receivers", "SERVER...", "the other servers that have the tree; default: all", func(t *Tree) *[]string {
		return &t.Receivers
	}),
	{Name: "exclude", Repeats: true, Values: "PATTERN...", Help: "what to leave out: a name at any depth (`*.tmp`), or a path from the top (`/cache`)", Read: readExclude},
	keyword.Switch("merge", "every server may add and change files, and the newer one wins; only the origin deletes",
		func(t *Tree) *bool { return &t.Merge }),
	keyword.Switch("shared", "every server may add, change, rename and delete files; the loser of a conflict goes to the trash",
		func(t *Tree) *bool { return &t.Shared }),
	keyword.Of("local_changes", "heal|keep", "undo changes made on a receiver, or only report them; default: heal", readKeep,
		func(t *Tree) *bool { return &t.Keep }),
	keyword.Of("allow_setuid", "USER...", "accept setuid files of these users; default: none", readUsers,
		func(t *Tree) *[]uint32 { return &t.AllowSetuid }),
	keyword.Of("allow_setgid", "GROUP...", "accept setgid files of these groups; default: none", readGroups,
		func(t *Tree) *[]uint32 { return &t.AllowSetgid }),
	keyword.Of("max_delete", "PERCENT", "pause when more than this share of the files is deleted within an hour; default: 25%", readPercent,
		func(t *Tree) *int { return &t.MaxDelete }),
	keyword.Number("free_deletes", "COUNT", "this many deletions never cause the pause of max_delete; default: 10", 0, 1e9,
		func(t *Tree) *int { return &t.FreeDeletes }),
	{Name: "trash", Values: "TIME", Help: "how long deleted and overwritten files are kept; default: 7d", Read: readTrash},
	keyword.Of("trash_size", "SIZE", "the most that the trash may hold; default: a tenth of its file system", readTrashSize,
		func(t *Tree) *int64 { return &t.TrashSize }),
	keyword.Path("work_folder",
		"the folder for the trash and unfinished files. Put it on the tree's file system; default: the agent's state folder",
		func(t *Tree) *string { return &t.Work }),
	keyword.Of("rescan", "TIME", "the longest time between two scans for changes that inotify does not report; default: 1h", readInterval,
		func(t *Tree) *time.Duration { return &t.Rescan }),
	{Name: "releases", Values: "COUNT", Help: "allow drover files release, and keep this many releases", Read: readReleases},
}

func readServer(c *Config, l *keyword.Line) error {
	words, _ := l.Texts()
	if len(words) != 2 {
		return errors.New("expected a name and an address, such as web1 192.0.2.11")
	}

	if err := checkName(words[0]); err != nil {
		return err
	}

	address, err := remote.ParseAddress(words[1])
	if err != nil {
		return err
	}

	for _, s := range c.Servers {
		if s.Name == words[0] || s.Address == address {
			return fmt.Errorf("the server %s has this name or address already", s.Name)
		}
	}

	c.Servers = append(c.Servers, Server{Name: words[0], Address: address})
	return nil
}

func beginTree(c *Config, l *keyword.Line) (*Tree, error) {
	name, err := l.Text()
	if err != nil {
		return nil, errors.New("expected one name before the brace")
	}
	if slices.ContainsFunc(c.Trees, func(t Tree) bool { return t.Name == name }) {
		return nil, fmt.Errorf("there is a tree %s already", name)
	}

	return &Tree{Rules: replica.Rules{Name: name, MaxDelete: 25, FreeDeletes: 10, Trash: 7 * 24 * time.Hour, Rescan: time.Hour}}, checkName(name)
}

func endTree(c *Config, t *Tree) error {
	switch {
	case t.Path == "" || t.Path == "/":
		return errors.New("expected a path in it, other than /")
	case t.Origin == "":
		return errors.New("expected an origin in it")
	case t.Merge && t.Releases > 0:
		return errors.New("a tree can have merge or releases, not both")
	case t.Shared && t.Merge:
		return errors.New("a tree can be shared or merge, not both")
	case t.Shared && t.Releases > 0:
		return errors.New("a tree can be shared or have releases, not both")
	}

	t.Merge = t.Merge || t.Shared
	slices.Sort(t.Exclude)
	c.Trees = append(c.Trees, *t)

	return nil
}

func readKeep(l *keyword.Line) (bool, error) {
	text, err := l.Text()
	if err == nil && text != "heal" && text != "keep" {
		err = fmt.Errorf("%q: expected heal or keep", text)
	}
	return text == "keep", err
}

func readPercent(l *keyword.Line) (int, error) {
	text, err := l.Text()
	if err != nil {
		return 0, err
	}

	number, ok := strings.CutSuffix(text, "%") // rsync's --max-delete is a count, so a bare number could mean either
	n, err := strconv.Atoi(number)
	if !ok || err != nil || n < 0 || n > 100 {
		return 0, fmt.Errorf("%q: expected a share from 0%% to 100%%", text)
	}

	return n, nil
}

func readInterval(l *keyword.Line) (time.Duration, error) {
	d, err := l.Duration()
	if err == nil && d < time.Second {
		err = errors.New("expected at least 1s")
	}
	return d, err
}

// While a retention is in doubt, it has its largest value. No later line lowers that.
const (
	forever      = time.Duration(math.MaxInt64)
	mostReleases = 1000
)

func readTrash(t *Tree, l *keyword.Line) error {
	if _, err := readInterval(l); err != nil {
		return err
	}

	d, doubtful, err := l.Retention("nothing in the trash expires")
	if doubtful || t.Trash == forever {
		d = forever
	}

	t.Trash = d
	return err
}

func readReleases(t *Tree, l *keyword.Line) error {
	n, err := l.Number(2, mostReleases)
	if l.Doubtful("old releases stay") || t.Releases == mostReleases {
		n = mostReleases
	}
	t.Releases = n
	return err
}

func readTrashSize(l *keyword.Line) (int64, error) {
	size, err := l.Size()
	if err == nil && size < 1<<20 {
		err = errors.New("expected at least 1M")
	}
	return size, err
}
