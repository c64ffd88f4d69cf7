package tree

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
)

const block = 512

// ErrRenamed says that the new incremental archive could not be unpacked over the previous backup:
// a folder was renamed just as tar started, or a folder and a file changed places while it ran. Try
// again with Base.Forget.
var ErrRenamed = errors.New("a folder was renamed or replaced while tar ran: run the backup again")

// note reads an archive as tar writes it. It returns the manifest of the files that exist once the
// archive is unpacked over the previous backup (base). It hashes the very bytes that go into the
// archive, so a file that changes meanwhile does not fail a later verify.
func note(r io.Reader, base Manifest, folders []string) (Manifest, error) {
	m := Manifest{}
	in := bufio.NewReaderSize(r, 256<<10)
	buffer := make([]byte, 64<<10)
	for {
		head, records, err := takeRecords(in)
		if err != nil {
			return nil, err
		}

		var used int64
		member := tar.NewReader(io.MultiReader(bytes.NewReader(head), io.TeeReader(in, tool.Counter(func(n int64) {
			used += n
		}))))

		h, err := member.Next()
		if errors.Is(err, io.EOF) {
			m.inheritVanished(base, folders)
			return m, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read tar's output: %w", err)
		}

		h.Name = cmp.Or(records["GNU.sparse.name"], h.Name)
		h.PAXRecords = records

		old, listed := m[filepath.Join("/", h.Name)]
		if listed && old.Mode.IsDir() != (h.Typeflag == tar.TypeDir) {
			return nil, ErrRenamed
		}

		sum := sha256.New()
		if size, sparse := records["GNU.sparse.realsize"]; sparse {
			h.Size, err = expand(sum, member, size, buffer)
		} else {
			_, err = io.CopyBuffer(sum, member, buffer)
		}
		if err != nil {
			return nil, fmt.Errorf("read %q in tar's output: %w", "/"+h.Name, err)
		}

		if err := m.inherit(base, m.add(h, sum.Sum(nil)), records["GNU.dumpdir"]); err != nil {
			return nil, err
		}

		if _, err := in.Discard(int(-used & (block - 1))); err != nil {
			return nil, err
		}
	}
}

func (m Manifest) add(h *tar.Header, sum []byte) (path string) {
	item := Item{
		Mode:     h.FileInfo().Mode(),
		UID:      h.Uid,
		GID:      h.Gid,
		Modified: h.ModTime.UnixNano(),
		Changed:  h.ChangeTime.UnixNano(),
	}

	for key, value := range h.PAXRecords {
		if name, ok := strings.CutPrefix(key, "SCHILY.xattr."); ok && noted(name) {
			if item.Xattrs == nil {
				item.Xattrs = map[string][]byte{}
			}
			item.Xattrs[name] = []byte(value)
		}
	}

	switch h.Typeflag {
	case tar.TypeLink:
		item = m[filepath.Join("/", h.Linkname)]
	case tar.TypeSymlink:
		item.Link = archive.Text(h.Linkname)
	case tar.TypeReg:
		item.Size = h.Size
		item.SHA256 = hex.EncodeToString(sum)
	}

	path = filepath.Join("/", h.Name)
	item.Path = archive.Text(path)
	m[path] = item

	return path
}

// unseen is a marker in place of an item's ctime (Item.Changed). It marks a folder that tar named
// in its parent's listing, but whose own entry has not appeared in the archive.
const unseen = -1

// inherit copies from the previous backup's manifest (base) the items that tar's listing of a
// folder still names. tar deletes the folder's other items when it unpacks. In the listing, a
// letter precedes each name: Y is in this archive, N is not, D is a folder, R is renamed (GNU tar
// manual, "Dumpdir").
func (m Manifest) inherit(base Manifest, folder, listing string) error {
	for name := range strings.FieldsFuncSeq(listing, func(c rune) bool { return c == 0 }) {
		if name[0] == 'R' {
			return ErrRenamed
		}

		path := folder + "/" + name[1:]
		old, known := base[path]
		typeChanged := name[0] != 'N' && old.Mode.IsDir() != (name[0] == 'D')
		if _, have := m[path]; have || !known || typeChanged {
			continue
		}

		if old.Mode.IsDir() {
			old.Changed = unseen
		}

		m[path] = old
	}

	return nil
}

// inheritVanished copies from the previous backup's manifest (base) the content of folders that vanished
// after tar had listed them and before it read them. Unpacking leaves that content in place, so the
// new manifest must have it too.
func (m Manifest) inheritVanished(base Manifest, folders []string) {
	for _, path := range slices.Sorted(maps.Keys(base)) {
		_, have := m[path]
		if !have && (m[filepath.Dir(path)].Changed == unseen || slices.Contains(folders, path)) {
			old := base[path]
			old.Changed = unseen
			m[path] = old
		}
	}
}
