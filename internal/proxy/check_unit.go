package proxy

import (
	"fmt"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// These follow from the sandbox of drover-proxy.service.
var (
	hiddenFromUnit = []string{"/home", "/root", "/run/user", "/tmp", "/var/tmp"}
	writableByUnit = []string{unitFolder, "/var/lib/drover-proxy", "/var/log/drover-proxy", "/dev/shm"}
)

// CheckUnit returns notes on the Unix sockets that drover-proxy.service can't use as its user, account. They are no
// warnings, because the proxy may be started in another way, and a drop-in or an ACL may allow more.
func CheckUnit(c *model.Config, account *user.User) (notes []syntax.Finding) {
	note := func(at syntax.Position, socket, cure string) {
		reason := fmt.Sprintf("drover-proxy.service may be unable to use %s: %s", socket, cure)
		notes = append(notes, syntax.Finding{At: at, Severity: syntax.Note, Reason: reason})
	}

	for i := range c.Sites {
		for _, l := range c.Sites[i].Listen {
			socket, isSocket := strings.CutPrefix(l.Address, model.UnixPrefix)
			if isSocket && folderOf(resolved(socket), writableByUnit) == "" {
				note(c.Sites[i].At, socket, "listen in "+unitFolder)
			}
		}
	}

	for _, s := range socketServers(c.Pools) {
		if cure := cureForSocket(s.Socket, account); cure != "" {
			note(s.At, s.Socket, cure)
		}
	}

	return notes
}

// socketServers returns the real and sorry servers that have a Unix socket.
func socketServers(pools []model.Pool) (servers []*model.Server) {
	for i := range pools {
		for j := range pools[i].Servers {
			servers = append(servers, &pools[i].Servers[j])
		}
		servers = append(servers, pools[i].Sorry)
	}

	return slices.DeleteFunc(servers, func(s *model.Server) bool { return s == nil || s.Socket == "" })
}

// cureForSocket returns what lets the unit connect to a socket, or "" if nothing is in the way.
func cureForSocket(socket string, account *user.User) string {
	for _, path := range []string{socket, resolved(socket)} {
		if hidden := folderOf(path, hiddenFromUnit); hidden != "" {
			return "the unit hides " + hidden + ": move the socket to /run"
		}

		for folder := filepath.Dir(path); len(folder) > 1; folder = filepath.Dir(folder) {
			if cure := cureForMode(folder, unix.X_OK, account); cure != "" {
				return cure
			}
		}
	}

	return cureForMode(socket, unix.W_OK, account)
}

// cureForMode returns what gives a user an access to a file. It returns "" if the user has it, and if the file is
// absent, because its server may start later.
func cureForMode(path string, access uint32, account *user.User) string {
	var file unix.Stat_t
	if unix.Stat(path, &file) != nil {
		return ""
	}

	gid := strconv.Itoa(int(file.Gid))
	groups, _ := account.GroupIds() // Without the list, only the primary group counts.

	granted := file.Mode
	if account.Uid == strconv.Itoa(int(file.Uid)) {
		granted = file.Mode >> 6
	} else if account.Gid == gid || slices.Contains(groups, gid) {
		granted = file.Mode >> 3
	}

	if granted&access != 0 {
		return ""
	}

	joiningHelps := file.Gid != 0 && (file.Mode>>3)&access != 0
	if group, err := user.LookupGroupId(gid); err == nil && joiningHelps {
		return fmt.Sprintf("run usermod -aG %s %s, and restart the proxy", group.Name, account.Username)
	}

	return fmt.Sprintf("open %s to a group of the user %s", path, account.Username)
}

// folderOf returns the one of the folders that a path is below, or "".
func folderOf(path string, folders []string) string {
	for _, folder := range folders {
		if strings.HasPrefix(path, folder+"/") {
			return folder
		}
	}
	return ""
}

// resolved follows the links in as much of a path as exists.
func resolved(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}

	folder := filepath.Dir(path)
	if folder == path {
		return path
	}

	return filepath.Join(resolved(folder), filepath.Base(path))
}
