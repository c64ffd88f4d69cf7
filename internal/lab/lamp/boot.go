package lamp

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/debian"
)

// packaged embeds the files of Drover's package that the site needs besides the program: the
// example shop, the system users and the systemd units. The units are copies of deploy/systemd,
// which embed can't reach; TestPackaged compares them.
//
//go:embed shop sysusers units
var packaged embed.FS

// installedAt maps the path of an embedded file of Drover's package (see packaged) to its installed path on a machine.
var installedAt = strings.NewReplacer("shop/", "/usr/share/drover/shop/", "sysusers/", "/usr/lib/sysusers.d/", "units/", "/usr/lib/systemd/system/").Replace

// oldRepository is the folder on the first real server in which docs/guide/lamp.md expects the backups of a lost site.
const oldRepository = "/srv/old-backups"

// hostKeys is a systemd drop-in that makes a machine generate its SSH host key at first boot.
const hostKeys = `[Service]
ExecStartPre=
ExecStartPre=-/usr/bin/ssh-keygen -q -t ed25519 -N "" -f /etc/ssh/ssh_host_ed25519_key
`

// rootOf returns the Debian file tree for a node: a minimal system, plus the packages that the
// guide's steps install there.
func rootOf(release debian.Release, node string, steps []Step) debian.Root {
	root := debian.Minimal(release)
	for _, s := range steps {
		if packages := s.packages(); packages != nil && slices.Contains(s.Nodes, node) {
			root = root.With(packages...)
		}
	}

	return root
}

// boot creates and boots the machines, with Drover and the steps' packages installed, and sets up root's SSH login from
// rs1.
func (s Site) boot(ctx context.Context, steps []Step, repository fs.FS, begin func(string)) error {
	for _, node := range s.Machines() {
		if err := s.makeDisk(ctx, node, rootOf(s.Config.LAMP.Release(), node, steps), begin); err != nil {
			return err
		}
	}

	if repository != nil {
		destination := func(path string) string { return oldRepository + "/" + path }
		if err := put(s.Machine(lab.Servers[0]), repository, destination); err != nil {
			return fmt.Errorf("copy the repository to %s: %w", lab.Servers[0], err)
		}
	}

	for _, node := range s.Machines() {
		if err := install(s.Machine(node), s.Config.Program); err != nil {
			return fmt.Errorf("install Drover on %s: %w", node, err)
		}
	}

	return s.start(ctx, lab.Servers[0], begin)
}

// makeDisk creates the disk of a machine, and first its root if the cache lacks that.
func (s Site) makeDisk(ctx context.Context, node string, root debian.Root, begin func(string)) error {
	folder, err := root.Folder(ctx, func(r debian.Root) {
		begin("Download and install " + r.Name + " (only the first time)")
	})
	if err != nil {
		return err
	}

	m := s.Machine(node)
	if err := errors.Join(m.Create(folder), m.Put("/etc/systemd/system/ssh.service.d/keys.conf", []byte(hostKeys), 0o644)); err != nil {
		return fmt.Errorf("make the disk of %s: %w", node, err)
	}

	return nil
}

// start boots all machines, and lets root on the machine admin log in to them.
func (s Site) start(ctx context.Context, admin string, begin func(string)) error {
	begin(fmt.Sprintf("Boot %d Debian machines", len(s.Machines())))
	for _, node := range s.Machines() {
		if err := s.StartServer(ctx, node); err != nil {
			return err
		}
	}

	for _, node := range s.Machines() {
		if err := s.AwaitBoot(ctx, node); err != nil {
			return err
		}
	}

	return s.allowLogin(ctx, admin)
}

func install(m debian.Machine, program string) error {
	binary, err := os.ReadFile(program)
	if err != nil {
		return err
	}

	return errors.Join(
		m.Put("/usr/sbin/drover", binary, 0o755),
		m.Put("/etc/drover/.keep", nil, 0o644),
		put(m, packaged, installedAt),
	)
}

// put copies files to a machine that has not booted yet. target returns the path of each on the machine.
func put(m debian.Machine, files fs.FS, target func(path string) string) error {
	return fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, path)
		return errors.Join(err, m.Put(target(path), content, 0o644))
	})
}

// allowLogin lets root on the machine admin log in to the other machines, as the guides assume.
func (s Site) allowLogin(ctx context.Context, admin string) error {
	key, err := s.Type(ctx, admin, `mkdir -p .ssh
echo 'StrictHostKeyChecking accept-new' >.ssh/config
ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
cat .ssh/id_ed25519.pub`)
	if err != nil {
		return err
	}

	for _, node := range s.Machines() {
		if _, err := s.Exec(ctx, node, "sh", "-c", `mkdir -p .ssh && echo "$0" >.ssh/authorized_keys`, key); err != nil {
			return err
		}
	}

	return nil
}
