package proxy

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// unitFolder is the RuntimeDirectory of drover-proxy.service.
const unitFolder = "/run/drover-proxy"

// rootFolder has the sockets of the proxies that root starts.
const rootFolder = "/run/drover/proxy"

// Places knows where a user's proxies have their sockets and their state.
type Places struct {
	Getenv func(string) string
	UID    int
}

var (
	validName = lazy.Compile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,39}$`)
	notInName = lazy.Compile(`[^A-Za-z0-9.]+`)
)

// CheckName returns an error unless a proxy can have the name.
func CheckName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("%q: expected up to 40 letters, digits, dots and dashes", name)
	}
	return nil
}

// NameFor returns the default name of a proxy: a label for people, and a hash of all that distinguishes it from others.
func NameFor(label, identity string) string {
	label = strings.Trim(notInName.ReplaceAllString(label, "-"), "-.")
	sum := sha256.Sum256([]byte(identity))
	return strings.TrimPrefix(fmt.Sprintf("%.24s-%x", label, sum[:3]), "-")
}

// runFolders returns the folders that may hold the sockets of the user's proxies. A new proxy uses the first.
func (p Places) runFolders() []string {
	switch run := p.Getenv("DROVER_RUN"); {
	case run != "":
		return []string{filepath.Join(run, "proxy")}
	case slices.Contains(filepath.SplitList(p.Getenv("RUNTIME_DIRECTORY")), unitFolder):
		return []string{unitFolder}
	case p.UID == 0:
		return []string{rootFolder, unitFolder}
	}

	folders := []string{p.tmpFolder(), unitFolder}
	if session := p.Getenv("XDG_RUNTIME_DIR"); p.owns(session) {
		folders = slices.Insert(folders, 0, filepath.Join(session, "drover-proxy"))
	} else {
		session = "/run/user/" + strconv.Itoa(p.UID)
		if p.owns(session) { // as in a job of cron
			folders = slices.Insert(folders, 0, filepath.Join(session, "drover-proxy"))
		}
	}

	return folders
}

func (p Places) tmpFolder() string { return "/tmp/drover-proxy-" + strconv.Itoa(p.UID) }

// owns reports whether path is a folder in which only the user can write.
func (p Places) owns(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.IsDir() && int(info.Sys().(*syscall.Stat_t).Uid) == p.UID && info.Mode()&0o022 == 0
}

// socketPrefix returns how the names of the sockets begin in this network namespace.
func socketPrefix() (string, error) {
	cookie, err := namespace.Cookie()
	return strconv.FormatUint(cookie, 10) + "_", err
}

// Socket returns the path for a new proxy's control socket, and creates its folder.
func (p Places) Socket(name string) (string, error) {
	prefix, err := socketPrefix()
	if err != nil {
		return "", err
	}

	folder := p.runFolders()[0]
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return "", fmt.Errorf("%w: set DROVER_RUN to a folder for the control socket", err)
	}

	if folder == p.tmpFolder() && !p.owns(folder) {
		return "", fmt.Errorf("%s is not yours alone: set DROVER_RUN to a folder for the control socket", folder)
	}

	return filepath.Join(folder, prefix+name+".sock"), nil
}

// State returns the default state folder of a proxy, and creates it. A user without a home gets one
// beside the socket, which a reboot may remove.
func (p Places) State(name string) (string, error) {
	var folder string
	switch {
	case p.Getenv("STATE_DIRECTORY") != "":
		folder = filepath.SplitList(p.Getenv("STATE_DIRECTORY"))[0]
	case p.Getenv("DROVER_RUN") != "":
	case p.UID == 0:
		folder = "/var/lib/drover/proxy"
	case p.Getenv("XDG_STATE_HOME") != "":
		folder = filepath.Join(p.Getenv("XDG_STATE_HOME"), "drover-proxy")
	case p.Getenv("HOME") != "":
		folder = filepath.Join(p.Getenv("HOME"), ".local/state/drover-proxy")
	}

	if folder != "" && os.MkdirAll(filepath.Join(folder, name), 0o700) == nil {
		return filepath.Join(folder, name), nil
	}

	folder = filepath.Join(p.runFolders()[0], name)
	return folder, os.MkdirAll(folder, 0o700)
}

// Find returns a client for each proxy that the user may see in this network namespace. Some may have died.
func (p Places) Find() []*Client { return p.findIn(p.runFolders()) }

func (p Places) findIn(folders []string) (found []*Client) {
	prefix, err := socketPrefix()
	if err != nil {
		return nil // no proxy could have started
	}

	for _, folder := range folders {
		if folder == p.tmpFolder() && !p.owns(folder) {
			continue
		}

		entries, _ := os.ReadDir(folder) // most don't exist
		for _, entry := range entries {
			if name, ok := strings.CutPrefix(entry.Name(), prefix); ok && entry.Type() == fs.ModeSocket {
				found = append(found, NewClient(strings.TrimSuffix(name, ".sock"), filepath.Join(folder, entry.Name())))
			}
		}
	}

	return found
}

// FindAll is Find, and also finds root's proxies, which let other users in by api_user.
func (p Places) FindAll() []*Client {
	if p.UID == 0 || p.Getenv("DROVER_RUN") != "" {
		return p.Find()
	}
	return p.findIn(append(p.runFolders(), rootFolder))
}

// AdviseOnAccess adds the remedy to an error about a file that this process may not read. Other
// errors stay as they are.
func AdviseOnAccess(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}

	group := strconv.Itoa(os.Getegid())
	if g, err := user.LookupGroupId(group); err == nil {
		group = g.Name
	}

	return fmt.Errorf("%w: as root, let the proxy read it with chgrp %s and chmod g+r, and its folders with g+x", err, group)
}
